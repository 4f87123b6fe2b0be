package io.troupe.gateway.data;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** A shared, read-only buffer of zeros, which never needs to be copied. */
final class ZeroBuffer {
  /** The maximum object size. */
  static final int MAX_BYTES = 1 << 20;

  private static final MemorySegment ALL =
      Arena.global().allocate(MAX_BYTES, Long.BYTES).asReadOnly();

  private ZeroBuffer() {}

  /**
   * Returns a slice of zeros.
   *
   * @param length at most {@link #MAX_BYTES}
   */
  static MemorySegment of(long length) {
    return ALL.asSlice(0, length);
  }
}
