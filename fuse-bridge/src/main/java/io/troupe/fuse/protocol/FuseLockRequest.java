package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * GETLK, SETLK and SETLKW, {@code fuse_lk_in}.
 *
 * <pre>
 *   0        8       16      24         32     36    40           44
 *   | handle | owner | start | last byte | type | pid | lock flags | padding |
 * </pre>
 *
 * The answer to GETLK, {@code fuse_lk_out}, is start, last byte, type and pid.
 */
public final class FuseLockRequest {
  public static final int BYTES = 48;
  public static final int REPLY_BYTES = 24;
  public static final int READ = 0;
  public static final int WRITE = 1;
  public static final int UNLOCK = 2;
  private static final int FLOCK = 1;

  private FuseLockRequest() {}

  public static long handle(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at);
  }

  public static long owner(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 8);
  }

  public static long start(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 16);
  }

  public static long end(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 24);
  }

  /** {@link #READ}, {@link #WRITE} or {@link #UNLOCK}. */
  public static int type(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 32);
  }

  public static int pid(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 36);
  }

  /** Whether the lock comes from flock(2) rather than fcntl(2). */
  public static boolean isFlock(MemorySegment s, long at) {
    return (StructFieldAccess.u32(s, at + 40) & FLOCK) != 0;
  }

  public static void writeReply(MemorySegment s, long at, long start, long end, int type, int pid) {
    StructFieldAccess.u64(s, at, start);
    StructFieldAccess.u64(s, at + 8, end);
    StructFieldAccess.u32(s, at + 16, type);
    StructFieldAccess.u32(s, at + 20, pid);
  }
}
