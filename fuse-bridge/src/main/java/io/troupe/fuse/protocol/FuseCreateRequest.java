package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * CREATE, {@code fuse_create_in}; the name follows.
 *
 * <pre>
 *   0       4      8       12           16
 *   | flags | mode | umask | open flags | name … NUL |
 * </pre>
 *
 * The flags are those of {@link FuseOpenRequest}. The server applies the umask to the mode.
 */
public final class FuseCreateRequest {
  public static final int BYTES = 16;

  private FuseCreateRequest() {}

  public static int flags(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at);
  }

  public static int mode(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 4);
  }

  public static int umask(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 8);
  }

  public static boolean killsPrivileges(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 12) & FuseOpenRequest.KILL_SUIDGID) != 0;
  }
}
