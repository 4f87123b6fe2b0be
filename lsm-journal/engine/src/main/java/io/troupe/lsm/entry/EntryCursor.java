package io.troupe.lsm.entry;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;

/**
 * Iterates over versions of keys in one direction. Not thread-safe.
 *
 * <p>The current entry is accessed in place: the key in the cursor's buffer, the value in its
 * memtable or block. Both are valid only until {@link #next} or {@link #close}. Advancing allocates
 * nothing per entry.
 */
public interface EntryCursor extends AutoCloseable {

  /**
   * Advances to the next entry, or returns false at the end. A new cursor is positioned before the
   * first entry.
   */
  boolean next() throws IOException;

  /**
   * Returns the buffer whose first {@link #keyLength} bytes are the key. Do not modify it. The
   * buffer may change when the cursor advances.
   */
  byte[] keyBuffer();

  int keyLength();

  long sequence();

  /** One of {@link LsmEntryType}. */
  byte kind();

  /** Returns the memory that holds the value at {@link #valueOffset}. Do not modify it. */
  MemorySegment valueMemory();

  long valueOffset();

  /** Returns the value's length, which is zero for a tombstone. */
  int valueLength();

  /**
   * Returns the underlying cursor that holds the current entry, valid until {@link #next}. Reading
   * several fields from it avoids delegating each call through every layer.
   */
  default EntryCursor current() {
    return this;
  }

  /** Releases pinned memory. Idempotent; no other method may be called afterwards. */
  @Override
  default void close() {}

  /** A copy of the key. */
  default byte[] copyKey() {
    return Arrays.copyOf(keyBuffer(), keyLength());
  }

  /** A copy of the value. */
  default byte[] copyValue() {
    byte[] copy = new byte[valueLength()];
    MemorySegment.copy(valueMemory(), ValueLayout.JAVA_BYTE, valueOffset(), copy, 0, copy.length);
    return copy;
  }
}
