package io.troupe.gateway.backlog;

import java.time.Duration;

/**
 * Whether it pays to defer: a change that comes alone would cost more, and make others wait for
 * this mount. Thread-safe.
 */
final class ChangePace {
  private static final long GAP_NANOS = Duration.ofSeconds(1).toNanos();

  private final int inARow;
  private int count;
  private long lastNanos;

  /**
   * @param inARow so many go to the MRC first
   */
  ChangePace(int inARow) {
    this.inARow = inARow;
  }

  /**
   * @param counts false for what only follows from other calls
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
