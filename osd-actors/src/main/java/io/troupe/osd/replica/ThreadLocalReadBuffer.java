package io.troupe.osd.replica;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * One buffer per disk thread. Whole blocks are read into it, and the requested part is then sent.
 */
public final class ThreadLocalReadBuffer {
  /** The largest object, plus one block for an unaligned range. */
  private static final long BYTES = (1 << 20) + 4096;

  private static final ThreadLocal<MemorySegment> BUFFER =
      ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(BYTES, 4096));

  private ThreadLocalReadBuffer() {}

  public static MemorySegment ofThisThread() {
    return BUFFER.get();
  }
}
