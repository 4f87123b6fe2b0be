package io.troupe.transport;

import java.util.concurrent.TimeUnit;

/**
 * Decides when a connection needs longer or shorter terms. Its input is the bulk traffic: requests
 * that were submitted while more was outstanding than short terms carry at once. Has no clock, and
 * is not thread-safe.
 */
final class StreamSizePolicy {
  private static final long PERIOD_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The bulk traffic in a period that makes a connection busy, on a long and on a short path. */
  private static final long MIN_BUSY_BYTES = 256 << 10;

  private static final long MAX_BUSY_BYTES = 4 << 20;

  /** The bulk traffic in a period for which a short path needs the longest terms. */
  private static final long FAST_BYTES = 16 << 20;

  /** A smaller gain is not worth a second pair of streams. */
  static final int MIN_GROWTH_FACTOR = 4;

  private final long shrinkAfterNanos;
  private long shortestRoundTripNanos = Long.MAX_VALUE;
  private long periodStart;
  private long periodBytes;
  private long busyAt;
  private long busySince;
  private int usefulTerm = TermLengths.LIGHT;
  private long notBefore;

  StreamSizePolicy(long shrinkAfterNanos, long now) {
    this.shrinkAfterNanos = shrinkAfterNanos;
    this.periodStart = now;
    this.busyAt = now - Math.max(shrinkAfterNanos, 2 * PERIOD_NANOS);
    this.notBefore = now;
  }

  /** Records the bulk traffic since the previous call. */
  void observe(long bulkBytes, long roundTripNanos, long now) {
    if (now - periodStart >= PERIOD_NANOS) {
      periodStart = now;
      periodBytes = 0;
    }
    periodBytes += bulkBytes;
    shortestRoundTripNanos = Math.clamp(roundTripNanos, 1, shortestRoundTripNanos);
    long capacity = TermLengths.LIGHT / 2 * (PERIOD_NANOS / shortestRoundTripNanos);
    long busyBytes = Math.clamp(capacity / 8, MIN_BUSY_BYTES, MAX_BUSY_BYTES);
    if (bulkBytes > 0 && periodBytes >= busyBytes) {
      onBusy(busyBytes < MAX_BUSY_BYTES, now);
    }
  }

  private void onBusy(boolean isLongPath, long now) {
    if (now - busyAt >= 2 * PERIOD_NANOS) {
      busySince = now;
      usefulTerm = TermLengths.LIGHT;
    }
    busyAt = now;
    // On a long path, short terms limit the traffic, so it says nothing about the link's speed.
    if (isLongPath || periodBytes >= FAST_BYTES) {
      usefulTerm = TermLengths.MAX;
    } else if (now - busySince >= PERIOD_NANOS) { // a fast link has had time to show its speed
      usefulTerm = Math.max(usefulTerm, TermLengths.MEDIUM);
    }
  }

  /**
   * Returns the term length that the connection should have now.
   *
   * @param allowed the longest term that both ends permit
   */
  int wanted(int current, int allowed, long now) {
    if (now - notBefore < 0) {
      return current;
    }
    if (now - busyAt >= shrinkAfterNanos) {
      return Math.min(current, TermLengths.LIGHT);
    }
    int grown = Math.min(allowed, usefulTerm);
    if (now - busyAt < PERIOD_NANOS && grown >= MIN_GROWTH_FACTOR * current) {
      return grown;
    }
    return Math.min(current, Math.max(allowed, TermLengths.LIGHT));
  }

  /** Delays the next change, whether this one has succeeded or not. */
  void onAttemptEnded(long now) {
    notBefore = now + Math.min(RETRY_NANOS, shrinkAfterNanos);
  }
}
