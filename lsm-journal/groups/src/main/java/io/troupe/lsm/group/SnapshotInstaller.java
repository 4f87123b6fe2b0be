package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.ReplicatedLog;
import io.troupe.lsm.replicated.ReplicatedLogInput;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the group's ranges with a staged snapshot. A durable marker first invalidates the
 * ranges; a member that stops midway finishes at its next start, before it participates ({@link
 * #finish}). A final synced batch sets the new position and removes the marker.
 */
final class SnapshotInstaller {

  private final ReplicationGroupBackingStore store;
  private final GroupMemberExecutor thread;
  private final ReplicatedLogStore log;
  private final SnapshotStagingArea staging;
  private final LocalGroupKeyRanges ranges;
  private final ReplicatedLog core;
  private final LogApplier applier;
  private final LogWriteQueue persist;
  private final SerialBatchCommitter committer;
  private final Consumer<ReplicatedLogInput> inputs;
  private @Nullable LogPositionWithMembership installing;
  private boolean finalizing;

  SnapshotInstaller(
      ReplicationGroupBackingStore store,
      GroupMemberExecutor thread,
      ReplicatedLogStore log,
      SnapshotStagingArea staging,
      LocalGroupKeyRanges ranges,
      ReplicatedLog core,
      LogApplier applier,
      LogWriteQueue persist,
      SerialBatchCommitter committer,
      Consumer<ReplicatedLogInput> inputs) {
    this.store = store;
    this.thread = thread;
    this.log = log;
    this.staging = staging;
    this.ranges = ranges;
    this.core = core;
    this.applier = applier;
    this.persist = persist;
    this.committer = committer;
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
  boolean isFinalizing() {
    return finalizing;
  }

  /**
   * Starts the installation once no entry is being applied. The committer must be idle.
   *
   * @param then runs when the installation has finished or been skipped
   */
  void begin(LogPositionWithMembership at, Runnable then) {
    installing = at;
    applier.pause(
        () -> {
          if (core.isServing()
              || !core.wantsSnapshot(at.position())
              || at.index() <= applier.applied().index()) {
            complete(then); // the log has caught up without the snapshot
            return;
          }
          var mark = new WriteBatch();
          log.markInstalling(mark, at);
          committer.commit(mark, Durability.SYNC, () -> replace(at, then));
        });
  }

  private void replace(LogPositionWithMembership at, Runnable then) {
    var clear = new WriteBatch();
    ranges.delete(clear);
    committer.commit(clear, Durability.OS, () -> copy(at, 0, then));
  }

  private void copy(LogPositionWithMembership at, long number, Runnable then) {
    Snapshot now = store.snapshot();
    thread.read(
        () -> {
          try (now) {
            return chunk(staging, ranges, now, number);
          }
        },
        batch -> {
          if (batch.isPresent()) {
            committer.commit(batch.get(), Durability.OS, () -> copy(at, number + 1, then));
          } else {
            finalizing = true;
            boolean keepSuffix = core.contains(at.position());
            persist.install(at, keepSuffix, () -> installed(at, keepSuffix, then));
          }
        });
  }

  private void installed(LogPositionWithMembership at, boolean keepSuffix, Runnable then) {
    applier.installed(at);
    if (core.wantsSnapshot(at.position())) {
      if (!keepSuffix) {
        persist.discardEntries();
      }
      inputs.accept(new ReplicatedLogInput.SnapshotInstalled(at.position(), at.membership()));
    } else if (keepSuffix) {
      inputs.accept(new ReplicatedLogInput.Compacted(at.index()));
    } else {
      throw new IllegalStateException(
          "the installed snapshot ends at committed entry "
              + at.position()
              + ", which the log lacks");
    }
    complete(then);
  }

  private void complete(Runnable then) {
    finalizing = false;
    installing = null;
    then.run();
    applier.resume();
  }

  private static Optional<WriteBatch> chunk(
      SnapshotStagingArea staging, LocalGroupKeyRanges ranges, Snapshot now, long number) {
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
      ReplicationGroupBackingStore store,
      ReplicatedLogStore log,
      SnapshotStagingArea staging,
      LocalGroupKeyRanges ranges,
      ReplicatedLogStartupState loaded) {
    LogPositionWithMembership at = loaded.installing().orElseThrow();
    try (Snapshot now = store.snapshot()) {
      if (staging.hasGap(now)) {
        throw new StoreException(
            StoreException.Kind.CORRUPT,
            "chunks of the snapshot at " + at.position() + " are missing");
      }
    }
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
      boolean mayUseReserve = store.hasReserve();
      batch.ifPresent(
          chunk -> store.commitAndWait(mayUseReserve ? chunk.reclaiming() : chunk, Durability.OS));
    } while (batch.isPresent());
    var end = new WriteBatch().reclaiming();
    log.installed(end, at, loaded.logSummary().contains(at.position()));
    staging.clear(end);
    store.commitAndWait(end, Durability.SYNC);
  }
}
