package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * MKNOD, {@code fuse_mknod_in}; the name follows.
 *
 * <pre>
 *   0      4      8       12        16
 *   | mode | rdev | umask | padding | name … NUL |
 * </pre>
 */
public final class FuseMknodRequest {
  public static final int BYTES = 16;

  private FuseMknodRequest() {}

  public static int mode(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at);
  }

  public static int rdev(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 4);
  }

  public static int umask(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 8);
  }
}
