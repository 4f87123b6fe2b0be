package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * FALLOCATE, {@code fuse_fallocate_in}.
 *
 * <pre>
 *   0        8        16       24     28
 *   | handle | offset | length | mode | padding |
 * </pre>
 */
public final class FuseFallocateRequest {
  /** {@code FALLOC_FL_KEEP_SIZE}. */
  public static final int KEEP_SIZE = 1;

  /** {@code FALLOC_FL_PUNCH_HOLE}; the kernel sends it only with {@link #KEEP_SIZE}. */
  public static final int PUNCH_HOLE = 1 << 1;

  /** {@code FALLOC_FL_ZERO_RANGE}. */
  public static final int ZERO_RANGE = 1 << 4;

  private FuseFallocateRequest() {}

  public static long handle(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at);
  }

  public static long offset(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 8);
  }

  public static long length(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 16);
  }

  public static int mode(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 24);
  }
}
