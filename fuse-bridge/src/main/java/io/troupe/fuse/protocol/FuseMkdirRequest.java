package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * MKDIR, {@code fuse_mkdir_in}; the name follows.
 *
 * <pre>
 *   0      4       8
 *   | mode | umask | name … NUL |
 * </pre>
 */
public final class FuseMkdirRequest {
  public static final int BYTES = 8;

  private FuseMkdirRequest() {}

  public static int mode(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at);
  }

  public static int umask(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 4);
  }
}
