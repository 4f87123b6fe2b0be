package io.troupe.lsm.pekko;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.LongFunction;

/**
 * Assigns ordinals, the queries' offsets, to commits across all persistence ids.
 *
 * <p>An ordinal may be read only once no smaller one can appear. Ordinals are therefore assigned
 * under the same lock that enqueues the batch, and {@link #visible} advances only over a prefix of
 * completed commits. Failed commits leave gaps.
 *
 * <p>Ordinals are never reused, because readers' stored offsets would then hide new events.
 * Numbering resumes after the largest ordinal in the indices, and every deletion saves the largest
 * assigned one in {@code plugin.ordinal}.
 */
final class QueryOffsetSequencer {
  private static final byte[] FLOOR_KEY = {0};

  private final Store store;
  private final Index floor;
  private final ArrayDeque<Pending> pending = new ArrayDeque<>();
  private long next;
  private volatile long visible;

  private static final class Pending {
    final long last;
    final Runnable whenVisible;
    boolean completed;
    boolean succeeded;

    Pending(long last, Runnable whenVisible) {
      this.last = last;
      this.whenVisible = whenVisible;
    }
  }

  /**
   * Recovers the last assigned ordinal.
   *
   * @param numbered the indices whose keys are ordinals
   */
  QueryOffsetSequencer(Store store, Index... numbered) {
    this.store = store;
    this.floor = store.index("plugin.ordinal");
    long last = store.get(floor, FLOOR_KEY).map(PersistenceKeyCodec::number).orElse(0L);
    for (Index index : numbered) {
      try (Cursor c = store.cursorReverse(index, KeyRange.all())) {
        if (c.next()) {
          last = Math.max(last, PersistenceKeyCodec.number(c.key()));
        }
      }
    }
    this.next = last + 1;
    this.visible = last;
  }

  /** Returns the largest readable ordinal: all commits up to it have succeeded or failed. */
  long visible() {
    return visible;
  }

  /**
   * Assigns consecutive ordinals to a batch and commits it.
   *
   * @param batch builds the batch from its first ordinal; must be fast and free of side effects
   * @param whenVisible run when the ordinals become readable, unless the commit failed; must be
   *     fast
   */
  synchronized CompletionStage<Long> commit(
      int ordinals, LongFunction<WriteBatch> batch, Durability durability, Runnable whenVisible) {
    CompletionStage<Long> commit = store.commit(batch.apply(next), durability);
    next += ordinals;
    Pending pendingCommit = new Pending(next - 1, whenVisible);
    pending.add(pendingCommit);
    return commit.whenComplete(
        (sequence, failure) -> onCommitCompleted(pendingCommit, failure == null));
  }

  /** Commits a batch that deletes ordinals. Accepted even when the disk is nearly full. */
  synchronized CompletionStage<Long> delete(WriteBatch batch) {
    return store.commit(
        batch.put(floor, FLOOR_KEY, PersistenceKeyCodec.ordinal(next - 1)).reclaiming(),
        Durability.SYNC);
  }

  private void onCommitCompleted(Pending commit, boolean succeeded) {
    for (Pending p : advanceVisible(commit, succeeded)) {
      p.whenVisible.run();
    }
  }

  private synchronized List<Pending> advanceVisible(Pending commit, boolean succeeded) {
    commit.completed = true;
    commit.succeeded = succeeded;
    List<Pending> appeared = new ArrayList<>(1);
    for (Pending head = pending.peek(); head != null && head.completed; head = pending.peek()) {
      pending.remove();
      visible = head.last;
      if (head.succeeded) {
        appeared.add(head);
      }
    }
    return appeared;
  }
}
