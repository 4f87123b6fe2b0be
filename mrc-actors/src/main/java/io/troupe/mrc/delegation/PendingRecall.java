package io.troupe.mrc.delegation;

import io.troupe.actors.delegation.DelegationRecall;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** An unfinished recall and the actions that wait for it. */
final class PendingRecall {
  /**
   * No inode has this number. Clients of all versions flush their backlog before they answer a
   * recall of it.
   */
  static final List<Long> BACKLOG = List.of(Long.MAX_VALUE);

  final DelegationHolder holder;
  final DelegationRecall recall;
  final long sentMillis;
  final List<Runnable> whenAcknowledged = new ArrayList<>(0);
  final List<Runnable> whenDone = new ArrayList<>(0);

  /** Further cache keys whose current state would expose a change that the holder has not seen. */
  final Set<Long> dependentKeys = new HashSet<>(0);

  boolean isAcknowledged;
  boolean isDone;

  /** Whether the holder's cached state is stale. */
  boolean isOutdated;

  PendingRecall(DelegationHolder holder, DelegationRecall recall, long sentMillis) {
    this.holder = holder;
    this.recall = recall;
    this.sentMillis = sentMillis;
    this.isOutdated =
        recall.cause() == DelegationRecall.Cause.CHANGED
            || recall.cause() == DelegationRecall.Cause.ALL;
  }

  /** Whether the holder's state may differ from the records. */
  boolean blocksReaders() {
    return isOutdated || !recall.alone().isEmpty();
  }

  /** Whether the answer means that the holder has no claims and an empty backlog. */
  boolean endsClaims() {
    return recall.cause() == DelegationRecall.Cause.ALL || recall.alone().equals(BACKLOG);
  }

  int waiters() {
    return whenDone.size() + (isAcknowledged ? 0 : whenAcknowledged.size());
  }

  List<Long> affectedKeys() {
    return recall.subjects().isEmpty() ? recall.alone() : recall.subjects();
  }
}
