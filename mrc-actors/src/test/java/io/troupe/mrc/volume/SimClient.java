package io.troupe.mrc.volume;

import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.Attempt;
import io.troupe.actors.volume.Incarnation;
import io.troupe.actors.volume.OperationId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.mrc.history.Call;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated client that runs one operation at a time. It retries with the same operation id until
 * it gets a reply or times out, and guesses which node is the master.
 */
final class SimClient {
  private final PartitionSim sim;
  private final SimMachine home;
  private final String name;
  private final UUID uuid;
  private final boolean reads;
  private final SimOpens opens;
  private int left;
  private int target;
  private long number;
  private @Nullable SimOperation doing;
  private long began;
  private long patientUntil;
  private boolean askedBefore;

  /** The known Volume incarnation; 0 if it must be requested first. */
  private long serving;

  /** The number of the current attempt. Replies to earlier ones are ignored. */
  private long attempts;

  /**
   * Creates a client without starting it.
   *
   * @param home the node whose network partitions also apply to this client
   */
  SimClient(PartitionSim sim, SimMachine home, String name, boolean reads, int operations) {
    this.sim = sim;
    this.home = home;
    this.name = name;
    this.uuid = UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.US_ASCII));
    this.reads = reads;
    this.left = operations;
    this.target = home.index;
    this.opens = new SimOpens(sim, home, name);
    if (!reads) {
      opens.begin();
    }
  }

  SimOpens opens() {
    return opens;
  }

  boolean isIdle() {
    return left == 0 && doing == null;
  }

  @Override
  public String toString() {
    return isIdle() && opens.isIdle() ? name : name + " does " + doing + " and has " + opens;
  }

  void goOn() {
    if (left > 0) {
      left--;
      if (sim.oneIn(4)) {
        opens.closeAll();
      }
      begin(reads || sim.oneIn(6) ? sim.anyRead() : sim.anyChange(opens));
    }
  }

  void begin(SimOperation operation) {
    doing = operation;
    number++;
    askedBefore = false;
    began = sim.stamp();
    // After an abandoned open it would be unknown whether the open was counted.
    patientUntil =
        operation instanceof SimOperation.Create ? Long.MAX_VALUE : sim.now() + sim.patience();
    ask();
  }

  private void ask() {
    SimOperation operation = doing;
    if (operation == null) {
      return;
    }
    if (sim.now() > patientUntil) {
      sim.record(Call.unanswered(name, operation, began));
      doing = null;
      pause();
      return;
    }
    long mine = ++attempts;
    sim.later(sim.between(20_000, 300_000), () -> unanswered(mine));
    if (operation instanceof SimOperation.Change
        && serving == 0
        && sim.keeps(SimRule.ASK_ONE_VOLUME)) {
      askWhoServes(mine);
    } else {
      ask(operation, mine);
    }
  }

  private void askWhoServes(long mine) {
    SimMachine to = sim.machine(target);
    sim.ask(
        home,
        to,
        new VolumeCommand.GetIncarnation(
            SimRefs.to(result -> sim.deliver(to, home, () -> serves(mine, result)))));
  }

  private void serves(long attempt, Result<Incarnation> answer) {
    SimOperation operation = doing;
    if (attempt != attempts || operation == null) {
      return;
    }
    if (answer instanceof Result.Ok<Incarnation>(Incarnation now)) {
      serving = now.number();
      ask(operation, attempt);
    } else {
      answered(attempt, SimOperation.AGAIN, Optional.empty());
    }
  }

  private void ask(SimOperation operation, long mine) {
    boolean again = askedBefore && sim.keeps(SimRule.REMEMBER_WHAT_CHANGED_NOTHING);
    askedBefore = true;
    Attempt attempt = new Attempt(new OperationId(uuid, 0, number), again, serving, 0);
    SimMachine to = sim.machine(target);
    Consumer<String> answers =
        answer -> {
          Optional<SimOpens.Answered> opened = opens.ofThisAnswer();
          sim.deliver(to, home, () -> answered(mine, answer, opened));
        };
    sim.ask(
        home,
        to,
        switch (operation) {
          case SimOperation.Read read -> read.command(answers);
          case SimOperation.Change change ->
              new VolumeCommand.Once(attempt, change.command(answers));
        });
  }

  private void unanswered(long attempt) {
    if (attempt == attempts && doing != null) {
      attempts++;
      serving = 0;
      target = sim.anyMachine();
      ask();
    }
  }

  private void answered(long attempt, String answer, Optional<SimOpens.Answered> opened) {
    SimOperation operation = doing;
    if (attempt != attempts || operation == null) {
      return;
    }
    attempts++;
    if (answer.equals(SimOperation.AGAIN)) {
      serving = 0;
      target = sim.anyMachine();
      sim.later(sim.between(2_000, 50_000), this::ask);
      return;
    }
    if (!answer.equals(SimOperation.FULL)) { // else nothing was done
      sim.record(Call.answered(name, operation, answer, began, sim.stamp()));
    }
    opened.ifPresent(opens::opened);
    doing = null;
    pause();
  }

  private void pause() {
    sim.later(sim.oneIn(3) ? sim.between(0, 400_000) : sim.between(0, 40_000), this::goOn);
  }
}
