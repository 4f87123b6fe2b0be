package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * Extended attributes.
 *
 * <pre>
 *   SETXATTR             0      4       8       12        16
 *   (with SETXATTR_EXT)  | size | flags | flags | padding | name … NUL | value |
 *   SETXATTR             0      4       8
 *   (without)            | size | flags | name … NUL | value |
 *   GETXATTR, LISTXATTR  0      4         8
 *                        | size | padding | name … NUL (GETXATTR only) |
 * </pre>
 *
 * A size of 0 in GETXATTR and LISTXATTR asks for the size alone; the answer to that is the size and
 * four bytes of padding.
 */
public final class FuseXattrRequest {
  public static final int SET_BYTES = 16;
  public static final int SET_BYTES_OLD = 8;
  public static final int GET_BYTES = 8;
  public static final int SIZE_REPLY_BYTES = 8;

  public static final int CREATE = 1;
  public static final int REPLACE = 2;

  private static final int KILL_SGID = 1;

  private FuseXattrRequest() {}

  /** Returns the size of the value to set, or of the caller's result buffer. */
  public static int size(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at);
  }

  /** Returns the flags of setxattr(2). Valid only for SETXATTR. */
  public static int flags(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 4);
  }

  /** Whether setting this ACL must clear setgid. Valid only for SETXATTR with SETXATTR_EXT. */
  public static boolean killsSetGid(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 8) & KILL_SGID) != 0;
  }

  public static void writeSizeReply(MemorySegment s, long at, int size) {
    StructFieldAccess.u32(s, at, size);
    StructFieldAccess.u32(s, at + 4, 0);
  }
}
