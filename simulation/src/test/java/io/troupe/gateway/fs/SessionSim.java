package io.troupe.gateway.fs;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Result;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Three clients take turns with a lock, and write and read under it, while they are paused, cut off
 * and taken over, and the MRC loses power. Once a program has the lock, no earlier owner may begin
 * a successful call or change the data. With short faults, nobody may lose a lock.
 */
final class SessionSim {
  private static final int FAULTS = 8;

  private final ScriptedClusterSim run;
  private final SimEventLoop events;
  private final boolean hasLongFaults;
  private final List<String> violations = new ArrayList<>();
  private int turns;
  private int owners;
  private int running;
  private boolean isOver;

  SessionSim(ScriptedClusterSim run) {
    this.run = run;
    this.events = run.cluster.events;
    this.hasLongFaults = !events.oneIn(3);
  }

  void run() {
    for (SimMount mount : run.cluster.mounts) {
      running++;
      open(mount);
    }
    for (int i = 0; i < FAULTS && violations.isEmpty(); i++) {
      fault();
    }
    isOver = true;
    events.runUntil(() -> running == 0 || !violations.isEmpty(), Duration.ofNanos(run.in(900)));
    assertThat(violations).isEmpty();
    assertThat(turns).isPositive();
  }

  private void fault() {
    run.pass(events.random.nextInt(hasLongFaults ? 0 : 8, 12));
    SimMount mount = events.oneOf(run.cluster.mounts);
    int seconds = hasLongFaults && events.oneIn(2) ? 90 : events.random.nextInt(20);
    int kind = events.random.nextInt(mount.kind == SimMount.Kind.CLOSE_TO_OPEN ? 2 : 3);
    events.trace(mount, "has fault", kind, "for", seconds);
    switch (kind) {
      case 0 -> mount.pauseUntil(run.in(seconds));
      case 1 -> mount.link.cutUntil(run.in(seconds));
      default -> mount.killFor(Duration.ofSeconds(seconds));
    }
    if (events.oneIn(2)) {
      events.within(1_000 * (seconds + 2), run::restartMrc);
    }
    run.pass(seconds);
  }

  private <T> void then(CompletableFuture<T> call, Consumer<T> next) {
    var unused = call.thenAccept(result -> events.after(Duration.ZERO, () -> next.accept(result)));
  }

  private void open(SimMount mount) {
    if (isOver) {
      running--;
      return;
    }
    then(
        run.start(mount, fs -> fs.open(run.inode, false)),
        opened -> {
          if (opened instanceof Result.Ok<OpenedFile>(OpenedFile file)) {
            lock(run.new File(mount, file.handle()));
          } else {
            open(mount);
          }
        });
  }

  private void lock(ScriptedClusterSim.File file) {
    then(
        file.lock(0, !events.oneIn(4)),
        locked -> {
          events.trace(file.mount, "locks:", locked);
          if (locked instanceof Result.Failed<Boolean>) {
            close(file);
            return;
          }
          check(++owners == 1 || hasLongFaults, file, "has a lock that another program has");
          // A pause can delay the grant past its revocation; only a later call shows the owner.
          int before = turns;
          then(file.read(), result -> next(file, result, () -> begin(file, before)));
        });
  }

  private void begin(ScriptedClusterSim.File file, int turnsAtGrant) {
    if (turns == turnsAtGrant) {
      write(file, ++turns);
    } else {
      owners--;
      close(file);
    }
  }

  private void write(ScriptedClusterSim.File file, int turn) {
    boolean isOwner = turn == turns;
    then(
        file.write(turn),
        result ->
            next(
                file,
                result,
                () -> {
                  check(isOwner, file, "writes without the lock");
                  events.within(4_000, () -> read(file, turn));
                }));
  }

  private void read(ScriptedClusterSim.File file, int turn) {
    boolean isOwner = turn == turns;
    then(
        file.fsync()
            .thenCompose(
                synced ->
                    synced instanceof Result.Failed<?> f
                        ? CompletableFuture.completedFuture(f.<Integer>as())
                        : file.read()),
        result ->
            next(
                file,
                result,
                () -> {
                  check(isOwner, file, "reads without the lock");
                  check(result.orThrow() == (byte) turn, file, "reads another owner's data");
                  events.within(4_000, () -> continueOrUnlock(file, turn));
                }));
  }

  private void continueOrUnlock(ScriptedClusterSim.File file, int turn) {
    if (!events.oneIn(3)) {
      write(file, turn);
      return;
    }
    owners--;
    if (isOver || events.oneIn(2)) {
      close(file);
    } else {
      then(file.unlock(), done -> events.within(5_000, () -> lock(file)));
    }
  }

  private void next(ScriptedClusterSim.File file, Result<?> result, Runnable step) {
    if (result instanceof Result.Failed<?> f) {
      check(hasLongFaults || !f.detail().contains("revoked"), file, "has lost its lock");
      owners--;
      close(file);
    } else {
      step.run();
    }
  }

  private void close(ScriptedClusterSim.File file) {
    then(file.close(), done -> events.within(20_000, () -> open(file.mount)));
  }

  private void check(boolean holds, ScriptedClusterSim.File file, String otherwise) {
    if (!holds) {
      violations.add(file.mount + " " + otherwise + " at " + Duration.ofNanos(events.nanos()));
    }
  }
}
