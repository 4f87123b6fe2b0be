package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.ReplicatedLog;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed entries to the group's ranges, in order and several per batch. Each batch
 * includes the resulting log position, so each entry is applied exactly once across crashes.
 * Batches are not synced, since the entries are on disk. They may use the store's reserve, since
 * entries that free space may follow.
 */
final class LogApplier {

  private static final long BATCH_BYTES = 1 << 20;

  /** A batch of this many small entries costs little more than a batch of one. */
  private static final int FULL_BATCH_ENTRIES = 16;

  private static final long FULL_BATCH_BYTES = 128 << 10;

  private final ReplicationGroupBackingStore store;
  private final GroupMemberExecutor thread;
  private final ReplicatedLogStore log;
  private final LocalGroupKeyRanges ranges;
  private final ReplicatedLog core;
  private final LogEntryCache logEntryCache;
  private final SerialBatchCommitter committer;
  private final Runnable onProgress;
  private LogPositionWithMembership applied;
  private long committed;
  private boolean reading;
  private boolean paused;
  private @Nullable Runnable whenIdle;

  LogApplier(
      ReplicationGroupBackingStore store,
      GroupMemberExecutor thread,
      ReplicatedLogStore log,
      LocalGroupKeyRanges ranges,
      ReplicatedLog core,
      LogEntryCache logEntryCache,
      SerialBatchCommitter committer,
      LogPositionWithMembership applied,
      Runnable onProgress) {
    this.store = store;
    this.thread = thread;
    this.log = log;
    this.ranges = ranges;
    this.core = core;
    this.logEntryCache = logEntryCache;
    this.committer = committer;
    this.applied = applied;
    this.committed = applied.index();
    this.onProgress = onProgress;
  }

  /** The log position that the ranges reflect. */
  LogPositionWithMembership applied() {
    return applied;
  }

  /** Advances the commit index. */
  void commit(long index) {
    committed = Math.max(committed, index);
    step();
  }

  /** Advances the commit index only if the new entries fill a batch, or have left the cache. */
  void commitIfBatchIsFull(long index) {
    long entries = index - committed;
    if (entries >= FULL_BATCH_ENTRIES
        || logEntryCache.read(committed + 1, index, FULL_BATCH_BYTES).size() < entries) {
      commit(index);
    }
  }

  /** Pauses, and runs the callback once no read or write is in flight. */
  void pause(Runnable then) {
    paused = true;
    whenIdle = then;
    step();
  }

  void resume() {
    paused = false;
    onProgress.run();
    step();
  }

  /** Records that a snapshot has replaced the ranges. */
  void installed(LogPositionWithMembership at) {
    applied = at;
    committed = Math.max(committed, at.index());
  }

  private void step() {
    if (reading || !committer.isIdle()) {
      return;
    }
    if (paused) {
      Runnable then = whenIdle;
      whenIdle = null;
      if (then != null) {
        then.run();
      }
      return;
    }
    long from = applied.index() + 1;
    long to = committed;
    if (from > to) {
      return;
    }
    List<ReplicatedLogEntry> entries = logEntryCache.read(from, to, BATCH_BYTES);
    if (!entries.isEmpty()) {
      apply(entries);
      return;
    }
    reading = true;
    long last = Math.min(to, logEntryCache.first() - 1);
    Snapshot now = store.snapshot();
    thread.read(
        () -> {
          try (now) {
            return log.read(now, from, last, BATCH_BYTES);
          }
        },
        found -> {
          reading = false;
          if (found.isEmpty()) {
            thread.fail(
                new IllegalStateException(
                    "entry " + from + " is committed, but missing from the log"));
          } else if (paused) {
            step();
          } else {
            apply(found);
          }
        });
  }

  private void apply(List<ReplicatedLogEntry> entries) {
    List<ReplicatedLogEntry> fitting = new ArrayList<>(entries);
    long bytes = LogEntryFormat.bytes(entries);
    while (true) {
      var batch = new WriteBatch().reclaiming().reserve(bytes);
      int folded = addToBatch(batch, fitting);
      if (folded == fitting.size()) {
        ReplicatedLogEntry last = fitting.getLast();
        var position = new LogPosition(last.epoch(), last.index());
        if (!core.contains(position)) {
          throw new IllegalStateException(position + " was read, but is not in the log");
        }
        var at = new LogPositionWithMembership(position, core.membershipAt(last.index()));
        log.applied(batch, at);
        committer.commit(batch, Durability.OS, () -> done(at));
        return;
      }
      fitting.subList(folded, fitting.size()).clear();
    }
  }

  /**
   * Adds entries to a batch and returns their number, stopping at an entry that needs a separate
   * batch.
   */
  private int addToBatch(WriteBatch batch, List<ReplicatedLogEntry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).content() instanceof ReplicatedLogEntry.Batch(byte[] bytes)) {
        try {
          ranges.add(batch, bytes);
        } catch (IllegalArgumentException e) {
          if (i == 0) {
            throw e;
          }
          // the entry adds to a key that an earlier entry in this batch changed incompatibly
          return i;
        }
      }
    }
    return entries.size();
  }

  private void done(LogPositionWithMembership at) {
    applied = at;
    onProgress.run();
    step();
  }
}
