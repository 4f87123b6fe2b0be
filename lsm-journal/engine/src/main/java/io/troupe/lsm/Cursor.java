package io.troupe.lsm;

import java.lang.foreign.MemorySegment;

/**
 * Iterates over a key range as of the cursor's creation. Not thread-safe. An open cursor prevents
 * the deletion of obsolete files, so close it promptly.
 */
public interface Cursor extends AutoCloseable {

  /**
   * Advances to the next entry. A new cursor is positioned before the first entry.
   *
   * @return false at the end of the range
   * @throws StoreException if the store is closed or a block is corrupt; all later calls fail too
   */
  boolean next();

  /** A copy of the key of the entry under the cursor. */
  byte[] key();

  /** A copy of the value of the entry under the cursor. */
  byte[] value();

  /**
   * Returns the current key without copying. Read-only, and valid only until {@link #next} or
   * {@link #close}.
   */
  MemorySegment keySegment();

  /**
   * Returns the current value without copying. Read-only, and valid only until {@link #next} or
   * {@link #close}.
   */
  MemorySegment valueSegment();

  /** Returns the sequence number of the commit that wrote the current entry. */
  long sequence();

  @Override
  void close();
}
