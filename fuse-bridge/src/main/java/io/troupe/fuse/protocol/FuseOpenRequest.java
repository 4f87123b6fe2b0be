package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * OPEN and OPENDIR, {@code fuse_open_in}.
 *
 * <pre>
 *   0       4            8
 *   | flags | open flags |
 * </pre>
 */
public final class FuseOpenRequest {
  /** This truncating open must clear setuid and setgid. */
  public static final int KILL_SUIDGID = 1;

  private static final int O_ACCMODE = 3;
  private static final int O_RDWR = 2;
  private static final int O_EXCL = 0200;
  private static final int O_TRUNC = 01000;
  private static final int O_APPEND = 02000;
  private static final int O_NOATIME = 01000000;

  private FuseOpenRequest() {}

  /** As given to open(2). */
  public static int flags(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at);
  }

  public static boolean killsPrivileges(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 4) & KILL_SUIDGID) != 0;
  }

  public static boolean isReadOnly(int flags) {
    return (flags & O_ACCMODE) == 0;
  }

  /** Only such a handle permits a shared writable mapping. */
  public static boolean isReadWrite(int flags) {
    return (flags & O_ACCMODE) == O_RDWR;
  }

  /** Whether the open updates the access time: it is read-only and lacks O_NOATIME. */
  public static boolean updatesAccessTime(int flags) {
    return isReadOnly(flags) && (flags & O_NOATIME) == 0;
  }

  public static boolean appends(int flags) {
    return !isReadOnly(flags) && (flags & O_APPEND) != 0;
  }

  public static boolean isExclusive(int flags) {
    return (flags & O_EXCL) != 0;
  }

  public static boolean truncates(int flags) {
    return (flags & O_TRUNC) != 0;
  }
}
