package io.troupe.lsm;

/**
 * Computes the write rate limit while background work lags. The rate falls exponentially with the
 * lag, which is continuous: a memtable counts by its fill ratio while active, as one when frozen,
 * and as one level-0 table when flushed. Writers therefore see no sudden stall before the hard
 * limits.
 */
final class WriteThrottlePolicy {

  static final long UNLIMITED = Long.MAX_VALUE;

  /** The rate at which throttling starts. */
  private static final double MAX_BYTES_PER_SECOND = 512 << 20;

  /** The rate at the hard limits. */
  private static final double MIN_BYTES_PER_SECOND = 1 << 20;

  /**
   * Pending compaction bytes at which throttling starts, and at which it peaks (minutes of work).
   */
  private static final double SLOW_PENDING_BYTES = 8L << 30;

  private static final double STOP_PENDING_BYTES = 64L << 30;

  private WriteThrottlePolicy() {}

  /**
   * Returns the write rate limit.
   *
   * @param level0 highest number of level-0 tables in any index
   * @param frozen number of memtables awaiting a flush
   * @param fill fill ratio of the active memtable, 0 to 1
   * @param pendingBytes pending compaction bytes
   */
  static long bytesPerSecond(int level0, int frozen, double fill, long pendingBytes) {
    double memory = frozen + Math.min(1, fill);
    double lag =
        Math.max(
            fraction((double) pendingBytes, SLOW_PENDING_BYTES, STOP_PENDING_BYTES),
            Math.max(
                fraction(level0 + memory, CommitPipeline.LEVEL0_SLOW, CommitPipeline.LEVEL0_STOP),
                fraction(memory, CommitPipeline.SLOW_FROZEN, CommitPipeline.MAX_FROZEN + 1)));
    return lag <= 0
        ? UNLIMITED
        : (long)
            (MAX_BYTES_PER_SECOND * Math.pow(MIN_BYTES_PER_SECOND / MAX_BYTES_PER_SECOND, lag));
  }

  private static double fraction(double now, double from, double to) {
    return Math.min(1, (now - from) / (to - from));
  }
}
