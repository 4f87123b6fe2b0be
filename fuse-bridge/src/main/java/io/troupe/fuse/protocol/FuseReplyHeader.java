package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * The header of every reply, {@code fuse_out_header}.
 *
 * <pre>
 *   0        4       8            16
 *   | length | error | unique u64 | body …
 * </pre>
 */
public final class FuseReplyHeader {
  public static final int BYTES = 16;

  private FuseReplyHeader() {}

  /**
   * Encodes a header.
   *
   * @param length the length of the reply, including the header
   * @param error 0, or a negative error number
   */
  public static void write(MemorySegment s, long at, int length, int error, long unique) {
    StructFieldAccess.u32(s, at, length);
    StructFieldAccess.u32(s, at + 4, error);
    StructFieldAccess.u64(s, at + 8, unique);
  }

  public static int error(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 4);
  }

  public static long unique(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 8);
  }
}
