package io.troupe.actors.libc;

import java.lang.foreign.Arena;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout.PathElement;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;

/**
 * Captures the {@code errno} of a native call. Each concurrent caller needs its own, and owns the
 * memory.
 */
public final class ErrnoBuffer {
  private static final StructLayout LAYOUT = Linker.Option.captureStateLayout();

  /** The segment size that {@link #in} needs. */
  public static final long BYTES = LAYOUT.byteSize();

  private static final long ERRNO = LAYOUT.byteOffset(PathElement.groupElement("errno"));

  private final MemorySegment memory;

  private ErrnoBuffer(MemorySegment memory) {
    this.memory = memory;
  }

  /** Uses the first {@link #BYTES} of the segment. */
  public static ErrnoBuffer in(MemorySegment segment) {
    return new ErrnoBuffer(segment.asSlice(0, BYTES));
  }

  static ErrnoBuffer allocate(Arena arena) {
    return new ErrnoBuffer(arena.allocate(LAYOUT));
  }

  MemorySegment memory() {
    return memory;
  }

  int errno() {
    return memory.get(ValueLayout.JAVA_INT_UNALIGNED, ERRNO);
  }
}
