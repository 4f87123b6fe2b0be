package io.troupe.osd.coding;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Decides which segments are old enough to be coded. The delay spares the work for data that is
 * soon overwritten or deleted. The open segment is sealed early only if it is idle and of some
 * size, so that a slow writer does not create many tiny stripes. Has no clock or I/O. One thread
 * calls {@link #codableBelow}; any may {@link #request}.
 */
final class CodingSchedule {
  private static final int MIN_FILL_DIVISOR = 16;

  /** A shorter pause of a writer does not make a segment idle. */
  private static final long MIN_PERIOD_MILLIS = 1000;

  private final long periodMillis;
  private final long minIdleBlocks;
  private final AtomicInteger requestedBelow = new AtomicInteger();
  private int agedBelow;
  private long markedEnd;
  private long markedAtMillis = Long.MIN_VALUE / 2;

  CodingSchedule(Duration delay, long segmentBytes) {
    this.periodMillis = Math.max(MIN_PERIOD_MILLIS, delay.toMillis());
    this.minIdleBlocks = segmentBytes / Stripe.BLOCK / MIN_FILL_DIVISOR;
  }

  static int segmentOf(long location) {
    return (int) (location >>> Integer.SIZE);
  }

  /**
   * Makes the segments below a number codable at once, and returns whether that includes further
   * ones.
   */
  boolean request(int below) {
    return requestedBelow.getAndAccumulate(below, Math::max) < below;
  }

  int requestedBelow() {
    return requestedBelow.get();
  }

  /**
   * Returns the number below which segments are to be coded. It may include the open one, which
   * must then be sealed.
   *
   * @param end the next location that the store will allocate
   */
  int codableBelow(long end, long nowMillis) {
    if (Math.abs(nowMillis - markedAtMillis) >= periodMillis) {
      boolean isIdle = end == markedEnd && (int) end >= minIdleBlocks;
      agedBelow = Math.max(agedBelow, segmentOf(markedEnd) + (isIdle ? 1 : 0));
      markedEnd = end;
      markedAtMillis = nowMillis;
    }
    return Math.max(agedBelow, requestedBelow());
  }
}
