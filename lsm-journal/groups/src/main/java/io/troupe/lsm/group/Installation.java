package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.LogInput;
import io.troupe.lsm.replicated.ReplicatedLog;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the group's ranges with a staged snapshot. A durable marker first invalidates the
 * ranges; a member that stops midway finishes at its next start, before it participates ({@link
 * #finish}). A final synced batch sets the new position and removes the marker.
 */
final class Installation {

  private final GroupStore store;
  private final MemberThread thread;
  private final LogStore log;
  private final Staging staging;
  private final StateRanges ranges;
  private final ReplicatedLog core;
  private final Applier applier;
  private final PersistQueue persist;
  private final CommitLane lane;
  private final Consumer<LogInput> inputs;
  private @Nullable StateAt installing;
  private boolean ending;

  Installation(
      GroupStore store,
      MemberThread thread,
      LogStore log,
      Staging staging,
      StateRanges ranges,
      ReplicatedLog core,
      Applier applier,
      PersistQueue persist,
      CommitLane lane,
      Consumer<LogInput> inputs) {
    this.store = store;
    this.thread = thread;
    this.log = log;
    this.staging = staging;
    this.ranges = ranges;
    this.core = core;
    this.applier = applier;
    this.persist = persist;
    this.lane = lane;
    this.inputs = inputs;
  }

  /** Whether the ranges may be invalid because of an installation. */
  boolean isActive() {
    return installing != null;
  }

  /**
   * Whether the log must reject entries from peers, because it is already decided which entries to
   * keep.
   */
  boolean isEnding() {
    return ending;
  }

  /**
   * Starts the installation once no entry is being applied. The committer must be idle.
   *
   * @param then runs when the installation has finished or been skipped
   */
  void begin(StateAt at, Runnable then) {
    installing = at;
    applier.pause(
        () -> {
          if (core.isServing()
              || !core.wantsSnapshot(at.position())
              || at.index() <= applier.applied().index()) {
            over(then); // the log has caught up without the snapshot
            return;
          }
          var mark = new WriteBatch();
          log.installing(mark, at);
          lane.commit(mark, Durability.SYNC, () -> replace(at, then));
        });
  }

  private void replace(StateAt at, Runnable then) {
    var clear = new WriteBatch();
    ranges.delete(clear);
    lane.commit(clear, Durability.OS, () -> copy(at, 0, then));
  }

  private void copy(StateAt at, long number, Runnable then) {
    Snapshot now = store.snapshot();
    thread.read(
        () -> {
          try (now) {
            return chunk(staging, ranges, now, number);
          }
        },
        batch -> {
          if (batch.isPresent()) {
            lane.commit(batch.get(), Durability.OS, () -> copy(at, number + 1, then));
          } else {
            ending = true;
            boolean keepRest = core.has(at.position());
            persist.install(at, keepRest, () -> installed(at, keepRest, then));
          }
        });
  }

  private void installed(StateAt at, boolean keepRest, Runnable then) {
    applier.installed(at);
    if (core.wantsSnapshot(at.position())) {
      if (!keepRest) {
        persist.forgetEntries();
      }
      inputs.accept(new LogInput.SnapshotInstalled(at.position(), at.membership()));
    } else if (keepRest) {
      inputs.accept(new LogInput.Compacted(at.index()));
    } else {
      throw new IllegalStateException(
          at.position() + " is installed and committed, but the log did not have it");
    }
    over(then);
  }

  private void over(Runnable then) {
    ending = false;
    installing = null;
    then.run();
    applier.resume();
  }

  private static Optional<WriteBatch> chunk(
      Staging staging, StateRanges ranges, Snapshot now, long number) {
    return staging
        .read(now, number)
        .map(
            bytes -> {
              var batch = new WriteBatch();
              ranges.put(batch, bytes);
              return batch;
            });
  }

  /** Finishes an interrupted installation. Blocks. */
  static void finish(
      GroupStore store, LogStore log, Staging staging, StateRanges ranges, Loaded loaded) {
    StateAt at = loaded.installing().orElseThrow();
    var clear = new WriteBatch();
    ranges.delete(clear);
    store.commitAndWait(clear, Durability.OS);
    long number = 0;
    Optional<WriteBatch> batch;
    do {
      try (Snapshot now = store.snapshot()) {
        batch = chunk(staging, ranges, now, number++);
      }
      // Use the reserve: without a valid state, the member could not even apply deletes.
      boolean affords = store.hasReserve();
      batch.ifPresent(
          chunk -> store.commitAndWait(affords ? chunk.reclaiming() : chunk, Durability.OS));
    } while (batch.isPresent());
    var end = new WriteBatch().reclaiming();
    log.installed(end, at, loaded.outline().has(at.position()));
    staging.clear(end);
    store.commitAndWait(end, Durability.SYNC);
  }
}
