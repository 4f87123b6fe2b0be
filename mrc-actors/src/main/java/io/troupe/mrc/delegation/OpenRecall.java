package io.troupe.mrc.delegation;

import io.troupe.actors.delegation.Recall;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A recall that is not done, and who waits for it. */
final class OpenRecall {
  /**
   * No inode has this number. Clients of all versions flush their backlog before they answer a
   * recall of it.
   */
  static final List<Long> BACKLOG = List.of(Long.MAX_VALUE);

  final Holder holder;
  final Recall recall;
  final long sentMillis;
  final List<Runnable> whenHeard = new ArrayList<>(0);
  final List<Runnable> whenDone = new ArrayList<>(0);

  /** Beside its own: who saw these as they are would know more than its holder. */
  final Set<Long> telling = new HashSet<>(0);

  boolean isHeard;
  boolean isDone;

  /** What its holder may still show is not so any more. */
  boolean isOutdated;

  OpenRecall(Holder holder, Recall recall, long sentMillis) {
    this.holder = holder;
    this.recall = recall;
    this.sentMillis = sentMillis;
    this.isOutdated = recall.cause() == Recall.Cause.CHANGED || recall.cause() == Recall.Cause.ALL;
  }

  /** Whether its holder knows other things than the records. */
  boolean matters() {
    return isOutdated || !recall.alone().isEmpty();
  }

  /** Whether the answer means that the holder has no claims and an empty backlog. */
  boolean endsClaims() {
    return recall.cause() == Recall.Cause.ALL || recall.alone().equals(BACKLOG);
  }

  List<Long> concerned() {
    return recall.subjects().isEmpty() ? recall.alone() : recall.subjects();
  }
}
