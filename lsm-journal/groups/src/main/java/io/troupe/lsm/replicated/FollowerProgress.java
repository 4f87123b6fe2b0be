package io.troupe.lsm.replicated;

/** The master's replication state for one follower. */
final class FollowerProgress {

  /** The highest index known to be durable on the follower. */
  long match;

  /** The next index to send. */
  long next;

  /** The follower's commit index. */
  long committed;

  /** The time of the last send or reply. */
  long lastActivityAt;

  /** The time of the last reply. */
  long lastReplyAt;

  /** Since when the follower has had unacknowledged entries without progress. */
  long awaitingSince;

  /** The retransmissions since the last reply. */
  int unansweredRetries;

  /** Whether the follower last reported free space. */
  boolean hasSpace = true;

  /**
   * Whether the follower has acknowledged nothing new since it was offered a snapshot. It would
   * reject all entries, and each rejection would restart sending, so it gets only probes.
   */
  boolean awaitsSnapshot;

  /** The index after which sending started, used while the follower's position is unknown. */
  private long start;

  private boolean hasTriedBase;
  private long lastMismatchIndex = -1;
  private long lastMismatchAt;

  FollowerProgress(long after, long now) {
    this.lastActivityAt = now;
    this.lastReplyAt = now;
    this.awaitingSince = now;
    startAfter(after);
  }

  /** Restarts sending after the given index or the match index, whichever is higher. */
  void startAfter(long index) {
    start = Math.max(match, index);
    next = start + 1;
  }

  /**
   * Returns true once until the follower advances. A follower skips a whole conflicting epoch, so
   * it may have the master's base although it asks for less. One try there can save a snapshot.
   */
  boolean recordTryAtBase() {
    boolean isFirst = !hasTriedBase;
    hasTriedBase = true;
    return isFirst;
  }

  /** The highest index that may be in flight. */
  long limit(int window) {
    return Math.max(match, start) + window;
  }

  /** Rewinds to retransmit unacknowledged entries. */
  void rewind() {
    startAfter(start);
  }

  /**
   * Lowers the match index, as needed when the follower's disk was restored from a backup.
   * Otherwise it would reject all appends forever, and be counted for entries that it lacks. If its
   * reply was merely delayed, the next one corrects the index.
   */
  void lowerMatch(long index, long now) {
    if (index < match) {
      match = index;
      committed = Math.min(committed, index);
      awaitingSince = now;
    }
  }

  /**
   * Records a mismatch, and returns false if it repeats a recent one. After one lost append, the
   * follower rejects all others in flight, and one retransmission answers them all.
   */
  boolean recordMismatch(long tryAfter, long now, long retryNanos) {
    if (tryAfter == lastMismatchIndex && tryAfter >= match && now - lastMismatchAt < retryNanos) {
      return false;
    }
    lastMismatchIndex = tryAfter;
    lastMismatchAt = now;
    return true;
  }

  void matched(long index) {
    awaitsSnapshot &= index <= match;
    hasTriedBase &= index <= match;
    match = Math.max(match, index);
    next = Math.max(next, match + 1);
  }
}
