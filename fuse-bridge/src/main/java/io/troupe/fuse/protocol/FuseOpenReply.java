package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * The reply to OPEN and OPENDIR, and the last part of the reply to CREATE, {@code fuse_open_out}.
 *
 * <pre>
 *   0            8            12
 *   | handle u64 | open flags | padding |
 * </pre>
 */
public final class FuseOpenReply {
  public static final int BYTES = 16;

  /** Reads and writes on this handle bypass the page cache. */
  public static final int DIRECT_IO = 1;

  /** The kernel keeps its cached pages of the file. */
  public static final int KEEP_CACHE = 1 << 1;

  /** No FLUSH when this handle is closed. */
  public static final int NO_FLUSH = 1 << 5;

  private FuseOpenReply() {}

  public static void write(MemorySegment s, long at, long handle, int flags) {
    StructFieldAccess.u64(s, at, handle);
    StructFieldAccess.u32(s, at + 8, flags);
    StructFieldAccess.u32(s, at + 12, 0);
  }

  public static long handle(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at);
  }

  public static int flags(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 8);
  }
}
