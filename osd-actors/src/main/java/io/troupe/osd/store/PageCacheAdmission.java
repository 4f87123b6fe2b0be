package io.troupe.osd.store;

import java.util.BitSet;

/**
 * Decides which reads of one open segment file go through the page cache. The first large read of
 * an uncached range does not: a stream then needs no new pages and no copy, and displaces nothing.
 * A range that is read again is admitted, as in the 2Q replacement policy.
 *
 * <p>This class predicts what the kernel has cached, and a wrong prediction only costs time. It
 * does not ask, because a read with {@code RWF_NOWAIT} starts read-ahead. Thread-safe.
 */
final class PageCacheAdmission {
  /** Smaller reads need the kernel's read-ahead. */
  static final int LARGE_READ_BYTES = 512 << 10;

  /**
   * One bit for each unit of {@link #LARGE_READ_BYTES}. A range counts for the unit it starts in.
   */
  private final BitSet admitted = new BitSet();

  /** Returns whether a read should use the page cache, and admits the next read of the range. */
  boolean admitRead(long offset, int length) {
    if (length < LARGE_READ_BYTES) {
      return true;
    }
    synchronized (this) {
      boolean wasAdmitted = admitted.get(unitOf(offset));
      admitted.set(unitOf(offset));
      return wasAdmitted;
    }
  }

  synchronized void recordBufferedWrite(long offset, int length) {
    admitted.set(unitOf(offset), unitAfter(offset + length));
  }

  synchronized void recordEviction(long offset, long length) {
    admitted.clear(unitOf(offset), unitAfter(offset + length));
  }

  private static int unitOf(long offset) {
    return Math.toIntExact(offset / LARGE_READ_BYTES);
  }

  private static int unitAfter(long end) {
    return Math.toIntExact(Math.ceilDiv(end, LARGE_READ_BYTES));
  }
}
