package io.troupe.gateway.data;

import java.time.Duration;

/**
 * Detects a writer that produces data faster than its OSDs take it. A single stall, as in a
 * failover, does not count, nor do the round trips of small writes. No clock; not thread-safe.
 */
final class SaturatedWriterDetector {
  private static final long PERIOD_NANOS = Duration.ofSeconds(1).toNanos();

  // A saturated writer reaches both within a period.
  private static final long MIN_WAIT_NANOS = Duration.ofMillis(400).toNanos();
  private static final long MIN_BYTES = 2 << 20;

  /** A shorter write has waited only for a round trip. */
  private static final long MIN_SAMPLE_NANOS = Duration.ofMillis(5).toNanos();

  private static final long MAX_SAMPLE_NANOS = MIN_WAIT_NANOS / 2;

  private long periodStartNanos;
  private long lastEndNanos;
  private long waitedNanos;
  private long writtenBytes;

  /** Records a successful write. Writes may overlap, and come in the order of their ends. */
  void written(long bytes, long startNanos, long endNanos) {
    if (writtenBytes == 0 || startNanos - periodStartNanos > PERIOD_NANOS) {
      periodStartNanos = startNanos;
      lastEndNanos = startNanos;
      waitedNanos = 0;
      writtenBytes = 0;
    }
    if (endNanos - startNanos >= MIN_SAMPLE_NANOS) {
      waitedNanos +=
          Math.min(MAX_SAMPLE_NANOS, Math.min(endNanos - startNanos, endNanos - lastEndNanos));
    }
    lastEndNanos = endNanos;
    writtenBytes += bytes;
  }

  boolean isSaturated() {
    return waitedNanos >= MIN_WAIT_NANOS && writtenBytes >= MIN_BYTES;
  }
}
