package io.troupe.osd.move;

import java.time.Duration;

/**
 * Limits the bandwidth and buffer memory of all migrations of an OSD, so that clients have
 * priority. Thread-safe.
 */
public final class Pace {
  private final double nanosPerByte;
  private final long mostBytes;
  private long freeAt;
  private long bytesUnderWay;

  /**
   * Creates a throttle.
   *
   * @param mostBytes limit of buffer memory; doubled for transfers that clients wait for
   * @param now the current {@link System#nanoTime}
   */
  public Pace(long bytesPerSecond, long mostBytes, long now) {
    this.nanosPerByte = 1e9 / bytesPerSecond;
    this.mostBytes = mostBytes;
    this.freeAt = now;
  }

  /**
   * Reserves buffer memory for a transfer; {@link #leave} releases it.
   *
   * @param urgent client writes are waiting for the transfer
   * @return false if the memory is in use, in which case the caller retries later
   */
  public synchronized boolean enter(long bytes, boolean urgent) {
    boolean hasRoom =
        bytesUnderWay == 0 || bytesUnderWay + bytes <= (urgent ? 2 * mostBytes : mostBytes);
    bytesUnderWay += hasRoom ? bytes : 0;
    return hasRoom;
  }

  public synchronized void leave(long bytes) {
    bytesUnderWay -= bytes;
  }

  /** Charges bytes that were sent, and returns how long their sender has to wait. */
  public synchronized Duration take(long bytes, long now) {
    long begin = freeAt - now > 0 ? freeAt : now;
    freeAt = begin + (long) (bytes * nanosPerByte);
    return Duration.ofNanos(begin - now);
  }
}
