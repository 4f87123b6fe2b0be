package io.troupe.lsm;

/**
 * A caller-runs policy for log writes. A thread that may block, and is idle until its commit
 * completes, can write the log itself instead of waking the log thread.
 */
@FunctionalInterface
public interface Volunteers {
  /** Leaves all writes to the log thread. */
  Volunteers NONE = (here, elsewhere) -> false;

  /**
   * Offers the log write to the committing thread. Called on that thread; must not block.
   *
   * @param here writes and syncs the queued commits; blocks
   * @param elsewhere wakes the log thread instead
   * @return true if one of the two tasks will run soon, without waiting for other work
   */
  boolean take(Runnable here, Runnable elsewhere);
}
