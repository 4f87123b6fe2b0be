package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.LogEntry;
import io.troupe.lsm.replicated.Position;
import io.troupe.lsm.replicated.ReplicatedLog;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies committed entries to the group's ranges, in order and several per batch. Each batch
 * includes the resulting log position, so each entry is applied exactly once across crashes.
 * Batches are not synced, since the entries are on disk. They may use the store's reserve, since
 * entries that free space may follow.
 */
final class Applier {

  private static final long BATCH_BYTES = 1 << 20;

  private final GroupStore store;
  private final MemberThread thread;
  private final LogStore log;
  private final StateRanges ranges;
  private final ReplicatedLog core;
  private final Recent recent;
  private final CommitLane lane;
  private final Runnable progressed;
  private StateAt applied;
  private long committed;
  private boolean reading;
  private boolean paused;
  private @Nullable Runnable whenIdle;

  Applier(
      GroupStore store,
      MemberThread thread,
      LogStore log,
      StateRanges ranges,
      ReplicatedLog core,
      Recent recent,
      CommitLane lane,
      StateAt applied,
      Runnable progressed) {
    this.store = store;
    this.thread = thread;
    this.log = log;
    this.ranges = ranges;
    this.core = core;
    this.recent = recent;
    this.lane = lane;
    this.applied = applied;
    this.committed = applied.index();
    this.progressed = progressed;
  }

  /** The log position that the ranges reflect. */
  StateAt applied() {
    return applied;
  }

  /** Advances the commit index. */
  void commit(long index) {
    committed = Math.max(committed, index);
    step();
  }

  /** Pauses, and runs the callback once no read or write is in flight. */
  void pause(Runnable then) {
    paused = true;
    whenIdle = then;
    step();
  }

  void resume() {
    paused = false;
    progressed.run();
    step();
  }

  /** Records that a snapshot has replaced the ranges. */
  void installed(StateAt at) {
    applied = at;
    committed = Math.max(committed, at.index());
  }

  private void step() {
    if (reading || !lane.isIdle()) {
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
    List<LogEntry> entries = recent.read(from, to, BATCH_BYTES);
    if (!entries.isEmpty()) {
      apply(entries);
      return;
    }
    reading = true;
    long last = Math.min(to, recent.first() - 1);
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

  private void apply(List<LogEntry> entries) {
    List<LogEntry> fitting = new ArrayList<>(entries);
    while (true) {
      var batch = new WriteBatch().reclaiming();
      int folded = fold(batch, fitting);
      if (folded == fitting.size()) {
        LogEntry last = fitting.getLast();
        var position = new Position(last.epoch(), last.index());
        if (!core.has(position)) {
          throw new IllegalStateException(position + " was read, but is not in the log");
        }
        var at = new StateAt(position, core.membershipAt(last.index()));
        log.applied(batch, at);
        lane.commit(batch, Durability.OS, () -> done(at));
        return;
      }
      fitting.subList(folded, fitting.size()).clear();
    }
  }

  /**
   * Adds entries to a batch and returns their number, stopping at an entry that needs a separate
   * batch.
   */
  private int fold(WriteBatch batch, List<LogEntry> entries) {
    for (int i = 0; i < entries.size(); i++) {
      if (entries.get(i).content() instanceof LogEntry.Batch(byte[] bytes)) {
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

  private void done(StateAt at) {
    applied = at;
    progressed.run();
    step();
  }
}
