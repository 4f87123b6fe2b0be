package io.troupe.osd.migration;

import java.time.Duration;

/**
 * Limits the bandwidth and buffer memory of all migrations of an OSD, so that clients have
 * priority. Thread-safe.
 */
public final class MigrationThrottle {
  private final double nanosPerByte;
  private final long maxBytes;
  private long freeAt;
  private long bytesInFlight;

  /**
   * Creates a throttle.
   *
   * @param maxBytes limit of buffer memory; doubled for transfers that clients wait for
   * @param now the current {@link System#nanoTime}
   */
  public MigrationThrottle(long bytesPerSecond, long maxBytes, long now) {
    this.nanosPerByte = 1e9 / bytesPerSecond;
    this.maxBytes = maxBytes;
    this.freeAt = now;
  }

  /**
   * Reserves buffer memory for a transfer; {@link #release} releases it.
   *
   * @param urgent client writes are waiting for the transfer
   * @return false if the memory is in use, in which case the caller retries later
   */
  public synchronized boolean tryAcquire(long bytes, boolean urgent) {
    boolean fits =
        bytesInFlight == 0 || bytesInFlight + bytes <= (urgent ? 2 * maxBytes : maxBytes);
    bytesInFlight += fits ? bytes : 0;
    return fits;
  }

  public synchronized void release(long bytes) {
    bytesInFlight -= bytes;
  }

  /** Charges bytes that were sent, and returns how long their sender has to wait. */
  public synchronized Duration charge(long bytes, long now) {
    long begin = freeAt - now > 0 ? freeAt : now;
    freeAt = begin + (long) (bytes * nanosPerByte);
    return Duration.ofNanos(begin - now);
  }
}
