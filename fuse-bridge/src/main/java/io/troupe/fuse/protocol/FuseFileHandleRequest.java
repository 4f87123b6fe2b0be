package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * The bodies of RELEASE, FLUSH and FSYNC, which begin with the handle. {@code fuse_flush_in} adds
 * the owner whose locks are released, and {@code fuse_fsync_in} adds flags.
 *
 * <pre>
 *   0        8             12        16
 *   | handle | fsync flags | padding | lock owner |
 * </pre>
 */
public final class FuseFileHandleRequest {
  private static final int FUSE_FSYNC_FDATASYNC = 1;

  private FuseFileHandleRequest() {}

  /** Whether an FSYNC request comes from fdatasync(2). */
  public static boolean isDataSync(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 8) & FUSE_FSYNC_FDATASYNC) != 0;
  }

  public static long handle(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at);
  }

  /** Valid only for FLUSH. */
  public static long lockOwner(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 16);
  }
}
