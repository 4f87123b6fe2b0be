package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * The header of every request, {@code fuse_in_header}.
 *
 * <pre>
 *   0        4        8            16           24    28    32    36
 *   | length | opcode | unique u64 | nodeid u64 | uid | gid | pid | extensions |
 * </pre>
 */
public final class FuseRequestHeader {
  public static final int BYTES = 40;

  private FuseRequestHeader() {}

  /** Returns the length of the request, including the header. */
  public static int length(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at);
  }

  public static int opcode(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 4);
  }

  public static long unique(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 8);
  }

  public static long nodeId(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 16);
  }

  public static int uid(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 24);
  }

  public static int gid(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 28);
  }

  /** Returns the caller's thread id, or 0 if it is outside this process's PID namespace. */
  public static int pid(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 32);
  }

  /** Encodes a header as the kernel does, for fake transports. */
  public static void write(
      MemorySegment s,
      long at,
      int length,
      int opcode,
      long unique,
      long nodeId,
      int uid,
      int gid) {
    StructFieldAccess.u32(s, at, length);
    StructFieldAccess.u32(s, at + 4, opcode);
    StructFieldAccess.u64(s, at + 8, unique);
    StructFieldAccess.u64(s, at + 16, nodeId);
    StructFieldAccess.u32(s, at + 24, uid);
    StructFieldAccess.u32(s, at + 28, gid);
    StructFieldAccess.u64(s, at + 32, 0);
  }
}
