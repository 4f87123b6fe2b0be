package io.troupe.osd.store;

import java.util.function.LongSupplier;

/**
 * Detects client activity on a disk, so that background work can yield. Thread-safe; callers pass
 * the time.
 */
public final class DiskActivityMonitor {
  private static final long BUSY_PER_SECOND = 5;
  private static final long SAMPLE_MILLIS = 1000;

  private final LongSupplier operations;
  private long sampledAt;
  private long operationsBefore;
  private long perSecond;

  /**
   * Creates the monitor of an unused disk.
   *
   * @param operations counts the client operations so far
   */
  public DiskActivityMonitor(LongSupplier operations, long nowMillis) {
    this.operations = operations;
    this.sampledAt = nowMillis;
  }

  /** Whether the disk was busy in the last second, or since the last sample if that is older. */
  public boolean isBusy(long nowMillis) {
    return operationsPerSecond(nowMillis) > 0;
  }

  /** The rate in the period of {@link #isBusy}; 0 if the disk was not busy. */
  public synchronized long operationsPerSecond(long nowMillis) {
    long millis = nowMillis - sampledAt;
    if (millis < 0 || millis >= SAMPLE_MILLIS) {
      long all = operations.getAsLong();
      perSecond = (all - operationsBefore) * 1000 / Math.abs(millis);
      operationsBefore = all;
      sampledAt = nowMillis;
    }
    return perSecond >= BUSY_PER_SECOND ? perSecond : 0;
  }
}
