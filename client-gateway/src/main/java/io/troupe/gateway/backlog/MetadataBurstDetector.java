package io.troupe.gateway.backlog;

import java.time.Duration;

/**
 * Detects bursts of metadata changes, for which write-back pays off. Buffering an isolated change
 * would cost more, and make other clients wait for this mount. Confined to the gateway actor.
 */
final class MetadataBurstDetector {
  private static final long MAX_GAP_NANOS = Duration.ofSeconds(1).toNanos();

  private final int threshold;
  private int count;
  private long lastNanos;

  /**
   * Creates a detector.
   *
   * @param threshold the number of changes that go to the MRC before write-back starts
   */
  MetadataBurstDetector(int threshold) {
    this.threshold = threshold;
  }

  /**
   * Records a change and returns whether it is part of a burst.
   *
   * @param counts false for a change that only results from other calls
   */
  boolean isBurst(long nanos, boolean counts) {
    if (nanos - lastNanos > MAX_GAP_NANOS) {
      count = 0;
    }
    boolean isBurst = count >= threshold;
    if (counts) {
      lastNanos = nanos;
      count = Math.min(threshold, count + 1);
    }
    return isBurst;
  }
}
