package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.RequestAttemptContext;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.VolumeCommandFixtures;
import io.troupe.mrc.history.RecordedCall;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated client that runs one operation at a time. It retries with the same operation id until
 * it gets a reply or times out, and guesses which node is the master.
 */
final class SimMetadataClient {
  private final ReplicatedPartitionSim sim;
  private final SimMrcMachine home;
  private final String name;
  private final UUID uuid;
  private final boolean reads;
  private final SimClientOpenFiles opens;
  private int left;
  private int target;
  private long number;
  private @Nullable SimMetadataOperation current;
  private long began;
  private long deadline;
  private boolean isRetry;

  /** The known Volume incarnation; 0 if it must be requested first. */
  private long incarnation;

  /** The number of the current attempt. Replies to earlier ones are ignored. */
  private long attempts;

  /**
   * Creates a client without starting it.
   *
   * @param home the node whose network partitions also apply to this client
   */
  SimMetadataClient(
      ReplicatedPartitionSim sim, SimMrcMachine home, String name, boolean reads, int operations) {
    this.sim = sim;
    this.home = home;
    this.name = name;
    this.uuid = UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.US_ASCII));
    this.reads = reads;
    this.left = operations;
    this.target = home.index;
    this.opens = new SimClientOpenFiles(sim, home, name);
    if (!reads) {
      opens.begin();
    }
  }

  SimClientOpenFiles opens() {
    return opens;
  }

  boolean isIdle() {
    return left == 0 && current == null;
  }

  @Override
  public String toString() {
    return isIdle() && opens.isIdle() ? name : name + " does " + current + " and has " + opens;
  }

  void nextOperation() {
    if (left > 0) {
      left--;
      if (sim.oneIn(4)) {
        opens.closeAll();
      }
      begin(reads || sim.oneIn(6) ? sim.anyRead() : sim.anyChange(opens));
    }
  }

  void begin(SimMetadataOperation operation) {
    current = operation;
    number++;
    isRetry = false;
    began = sim.stamp();
    // After an abandoned open it would be unknown whether the open was counted.
    deadline =
        operation instanceof SimMetadataOperation.Create
            ? Long.MAX_VALUE
            : sim.now() + sim.clientTimeout();
    ask();
  }

  private void ask() {
    SimMetadataOperation operation = current;
    if (operation == null) {
      return;
    }
    if (sim.now() > deadline) {
      sim.record(RecordedCall.unanswered(name, operation, began));
      current = null;
      pause();
      return;
    }
    long mine = ++attempts;
    sim.schedule(sim.between(20_000, 300_000), () -> onTimeout(mine));
    if (operation instanceof SimMetadataOperation.Change
        && incarnation == 0
        && sim.isEnabled(ReplicatedPartitionSafetyRule.ASK_ONE_VOLUME)) {
      requestIncarnation(mine);
    } else {
      ask(operation, mine);
    }
  }

  private void requestIncarnation(long mine) {
    SimMrcMachine to = sim.machine(target);
    sim.ask(
        home,
        to,
        new VolumeCommand.GetIncarnation(
            SimActorRefs.to(result -> sim.deliver(to, home, () -> onIncarnation(mine, result)))));
  }

  private void onIncarnation(long attempt, Result<PartitionServerIncarnation> answer) {
    SimMetadataOperation operation = current;
    if (attempt != attempts || operation == null) {
      return;
    }
    if (answer instanceof Result.Ok<PartitionServerIncarnation>(PartitionServerIncarnation now)) {
      incarnation = now.number();
      ask(operation, attempt);
    } else {
      onReply(attempt, SimMetadataOperation.AGAIN, Optional.empty());
    }
  }

  private void ask(SimMetadataOperation operation, long mine) {
    boolean again =
        isRetry && sim.isEnabled(ReplicatedPartitionSafetyRule.REMEMBER_WHAT_CHANGED_NOTHING);
    isRetry = true;
    RequestAttemptContext attempt =
        VolumeCommandFixtures.attempt(new OperationId(uuid, 0, number), again, incarnation, 0);
    SimMrcMachine to = sim.machine(target);
    Consumer<String> answers =
        answer -> {
          Optional<SimClientOpenFiles.CountedOpen> opened = opens.takeCountedOpen();
          sim.deliver(to, home, () -> onReply(mine, answer, opened));
        };
    sim.ask(
        home,
        to,
        switch (operation) {
          case SimMetadataOperation.Read read -> read.command(answers);
          case SimMetadataOperation.Change change ->
              new VolumeCommand.Once(attempt, change.command(answers));
        });
  }

  private void onTimeout(long attempt) {
    if (attempt == attempts && current != null) {
      attempts++;
      incarnation = 0;
      target = sim.anyMachine();
      ask();
    }
  }

  private void onReply(
      long attempt, String answer, Optional<SimClientOpenFiles.CountedOpen> opened) {
    SimMetadataOperation operation = current;
    if (attempt != attempts || operation == null) {
      return;
    }
    attempts++;
    if (answer.equals(SimMetadataOperation.AGAIN)) {
      incarnation = 0;
      target = sim.anyMachine();
      sim.schedule(sim.between(2_000, 50_000), this::ask);
      return;
    }
    if (!answer.equals(SimMetadataOperation.FULL)) { // else nothing was done
      sim.record(RecordedCall.answered(name, operation, answer, began, sim.stamp()));
    }
    opened.ifPresent(opens::opened);
    current = null;
    pause();
  }

  private void pause() {
    sim.schedule(
        sim.oneIn(3) ? sim.between(0, 400_000) : sim.between(0, 40_000), this::nextOperation);
  }
}
