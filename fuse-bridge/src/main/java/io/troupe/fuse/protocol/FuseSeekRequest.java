package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * LSEEK, {@code fuse_lseek_in}; the answer is the new offset.
 *
 * <pre>
 *   0        8        16       20
 *   | handle | offset | whence | padding |
 * </pre>
 */
public final class FuseSeekRequest {
  public static final int REPLY_BYTES = 8;
  public static final int DATA = 3;
  public static final int HOLE = 4;

  private FuseSeekRequest() {}

  public static long handle(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at);
  }

  public static long offset(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 8);
  }

  /** Returns {@link #DATA} or {@link #HOLE}. The kernel handles the other values itself. */
  public static int whence(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 16);
  }

  public static void writeReply(MemorySegment s, long at, long offset) {
    StructFieldAccess.u64(s, at, offset);
  }
}
