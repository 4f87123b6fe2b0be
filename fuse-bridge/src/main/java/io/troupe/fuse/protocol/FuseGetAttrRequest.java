package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/** GETATTR and STATX, {@code fuse_getattr_in} and {@code fuse_statx_in}: both start with flags. */
public final class FuseGetAttrRequest {
  private static final int HANDLE = 1;

  private FuseGetAttrRequest() {}

  /** Set when the kernel needs the size for a read or lseek; fstat(2) passes no handle. */
  public static boolean hasHandle(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at) & HANDLE) != 0;
  }
}
