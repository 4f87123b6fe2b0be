package io.troupe.lsm.compaction;

/**
 * A token bucket for table writes whose rate follows the pending compaction bytes. Does no I/O. Not
 * thread-safe.
 *
 * <p>With little work pending the rate is low, so that log syncs rarely wait behind table writes.
 * It rises in proportion to the pending work, before writers must be throttled. Flushes consume
 * tokens but never wait, because that would stall writers.
 */
public final class CompactionRateLimiter {

  /** Minimum compaction rate, low enough to leave most of a slow disk's bandwidth free. */
  static final long MIN_BYTES_PER_SECOND = 64L << 20;

  /** The rate is set to clear the pending bytes in this time. */
  private static final double BACKLOG_SECONDS = 0.5;

  /** Capacity of the bucket. */
  static final long BURST_BYTES = 2L << 20;

  /** Maximum token debt from flushes, so that a long flush cannot halt compaction. */
  private static final long MAX_DEBT_BYTES = 8L << 20;

  private double tokens = BURST_BYTES;
  private long lastRefillNanos;
  private double rate = MIN_BYTES_PER_SECOND;

  public CompactionRateLimiter(long nowNanos) {
    this.lastRefillNanos = nowNanos;
  }

  /** Charges the bytes written by a flush. */
  public void flushed(long bytes, long nowNanos) {
    refill(nowNanos);
    tokens = Math.max(tokens - bytes, Math.min(tokens, -MAX_DEBT_BYTES));
  }

  /**
   * Charges the bytes written by a compaction.
   *
   * @param backlogBytes pending compaction bytes
   * @return the nanoseconds for which the caller must pause
   */
  public long merged(long bytes, long backlogBytes, long nowNanos) {
    refill(nowNanos);
    rate = Math.max(MIN_BYTES_PER_SECOND, backlogBytes / BACKLOG_SECONDS);
    tokens -= bytes;
    return tokens >= 0 ? 0 : (long) (-tokens / rate * 1e9);
  }

  private void refill(long nowNanos) {
    tokens = Math.min(BURST_BYTES, tokens + Math.max(0, nowNanos - lastRefillNanos) / 1e9 * rate);
    lastRefillNanos = nowNanos;
  }
}
