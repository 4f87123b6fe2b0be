package io.troupe.osd.store;

import java.util.function.LongSupplier;

/** Whether others use a disk, for work that is to give way to them. Thread-safe; no clock. */
public final class Use {
  private static final long BUSY_PER_SECOND = 5;
  private static final long LOOK_MILLIS = 1000;

  private final LongSupplier uses;
  private long lookedAt;
  private long usesBefore;
  private boolean busy;

  /**
   * Of a disk that nobody has used so far.
   *
   * @param uses how often they have by now
   */
  public Use(LongSupplier uses, long nowMillis) {
    this.uses = uses;
    this.lookedAt = nowMillis;
  }

  /** As it was in the last second, or since the last question if that is longer ago. */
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
