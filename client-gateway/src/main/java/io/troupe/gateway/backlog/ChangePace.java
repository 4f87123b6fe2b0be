package io.troupe.gateway.backlog;

import java.time.Duration;

/**
 * Detects bursts of metadata changes, for which write-back pays off. Buffering an isolated change
 * would cost more, and make other clients wait for this mount. Thread-safe.
 */
final class ChangePace {
  private static final long GAP_NANOS = Duration.ofSeconds(1).toNanos();

  private final int inARow;
  private int count;
  private long lastNanos;

  /**
   * Creates a detector.
   *
   * @param inARow the number of changes that go to the MRC before write-back starts
   */
  ChangePace(int inARow) {
    this.inARow = inARow;
  }

  /**
   * Records a change and returns whether it is part of a burst.
   *
   * @param counts false for a change that only results from other calls
   */
  synchronized boolean isBrisk(long nanos, boolean counts) {
    if (nanos - lastNanos > GAP_NANOS) {
      count = 0;
    }
    boolean isBrisk = count >= inARow;
    if (counts) {
      lastNanos = nanos;
      count = Math.min(inARow, count + 1);
    }
    return isBrisk;
  }
}
