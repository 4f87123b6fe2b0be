package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * WRITE, {@code fuse_write_in}; the bytes follow.
 *
 * <pre>
 *   0        8        16     20            24           32      36        40
 *   | handle | offset | size | write flags | lock owner | flags | padding | bytes …
 * </pre>
 *
 * The answer, {@code fuse_write_out}, is the number of bytes and four bytes of padding.
 */
public final class FuseWriteRequest {
  public static final int BYTES = 40;
  public static final int REPLY_BYTES = 8;

  private static final int CACHE = 1;
  private static final int LOCK_OWNER = 1 << 1;
  private static final int KILL_SUIDGID = 1 << 2;
  private static final int O_APPEND = 02000;

  /** O_SYNC includes this bit. */
  private static final int O_DSYNC = 010000;

  /** The bit that O_SYNC adds to O_DSYNC. */
  private static final int O_SYNC = 04000000;

  /** x86 and arm64 have the same two numbers for O_DIRECT and O_DIRECTORY, the other way round. */
  private static final int O_DIRECT = 040000 | 0200000;

  private FuseWriteRequest() {}

  public static long handle(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at);
  }

  public static long offset(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 8);
  }

  public static int size(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 16);
  }

  public static boolean killsPrivileges(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 20) & KILL_SUIDGID) != 0;
  }

  /**
   * Whether the data belongs at the current end of the file; the offset is only the end that the
   * kernel knows. False for write-back of mapped pages.
   */
  public static boolean appends(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 32) & O_APPEND) != 0 && !isWriteBack(s, at);
  }

  public static boolean hasDirectFlag(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 32) & O_DIRECT) != 0;
  }

  /** Whether the data bypasses the page cache. Only such writes name a lock owner. */
  public static boolean bypassesCache(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 20) & LOCK_OWNER) != 0;
  }

  /** Whether the kernel writes back pages that a memory mapping has changed. */
  public static boolean isWriteBack(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 20) & CACHE) != 0;
  }

  public static boolean syncsData(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 32) & O_DSYNC) != 0;
  }

  public static boolean syncsAttributes(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 32) & O_SYNC) != 0;
  }

  public static void writeReply(MemorySegment s, long at, int written) {
    StructFieldAccess.u32(s, at, written);
    StructFieldAccess.u32(s, at + 4, 0);
  }
}
