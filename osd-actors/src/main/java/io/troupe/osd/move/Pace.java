package io.troupe.osd.move;

import java.time.Duration;

/**
 * How fast an OSD copies content to others, and how much of it is in memory at a time, of all files
 * together: clients come first. Thread-safe.
 */
public final class Pace {
  private final double nanosPerByte;
  private final long mostBytes;
  private long freeAt;
  private long bytesUnderWay;

  /**
   * Sets it.
   *
   * @param mostBytes in memory; for copies that clients wait for there is as much again
   * @param now of {@link System#nanoTime}
   */
  public Pace(long bytesPerSecond, long mostBytes, long now) {
    this.nanosPerByte = 1e9 / bytesPerSecond;
    this.mostBytes = mostBytes;
    this.freeAt = now;
  }

  /**
   * Takes room for a copy; {@link #leave} gives it back.
   *
   * @param urgent writes wait until it is done
   * @return false where others have it: to be asked again in a while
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
