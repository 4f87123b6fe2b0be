package io.troupe.lsm.replicated;

/** What a master knows of another member. */
final class Progress {
  /** The member has everything up to here, on disk. */
  long match;

  /** What is to be sent next. */
  long next;

  /** How far the member knows the log to be committed. */
  long committed;

  /** When something was last sent, or an answer came. */
  long at;

  /** When an answer came, if one did. */
  long heardAt;

  /** Since when it has not answered, where there is something to answer. */
  long owesSince;

  /** Whether the member said last that it has room. */
  boolean room = true;

  /** Where sending began, while it is not known how much the member has. */
  private long start;

  Progress(long after, long now) {
    this.at = now;
    this.heardAt = now;
    this.owesSince = now;
    startAfter(after);
  }

  /** Sending begins behind an index, or behind what the member is known to have. */
  void startAfter(long index) {
    start = Math.max(match, index);
    next = start + 1;
  }

  /** What may be on its way at most reaches to here. */
  long limit(int window) {
    return Math.max(match, start) + window;
  }

  /** Sends again what is not answered. */
  void again() {
    startAfter(start);
  }

  /**
   * Less than it has said before, where its disk was restored from a backup: it would refuse all
   * that is sent for ever, and count for entries that it lacks. Where the answer is merely late its
   * next one puts that right.
   */
  void hasAtMost(long index, long now) {
    if (index < match) {
      match = index;
      committed = Math.min(committed, index);
      owesSince = now;
    }
  }

  void matched(long index) {
    match = Math.max(match, index);
    next = Math.max(next, match + 1);
  }
}
