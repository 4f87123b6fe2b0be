package io.troupe.osd.store;

import java.util.function.LongSupplier;

/**
 * Detects client activity on a disk, so that background work can yield. Thread-safe; callers pass
 * the time.
 */
public final class Use {
  private static final long BUSY_PER_SECOND = 5;
  private static final long LOOK_MILLIS = 1000;

  private final LongSupplier uses;
  private long lookedAt;
  private long usesBefore;
  private boolean busy;

  /**
   * Creates the monitor of an unused disk.
   *
   * @param uses counts the client operations so far
   */
  public Use(LongSupplier uses, long nowMillis) {
    this.uses = uses;
    this.lookedAt = nowMillis;
  }

  /** Whether the disk was busy in the last second, or since the last sample if that is older. */
  public synchronized boolean isBusy(long nowMillis) {
    long millis = nowMillis - lookedAt;
    if (millis < 0 || millis >= LOOK_MILLIS) {
      long all = uses.getAsLong();
      busy = (all - usesBefore) * 1000 >= BUSY_PER_SECOND * Math.abs(millis);
      usesBefore = all;
      lookedAt = nowMillis;
    }
    return busy;
  }
}
