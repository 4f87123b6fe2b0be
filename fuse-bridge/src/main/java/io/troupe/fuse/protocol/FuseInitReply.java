package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * The server's INIT reply, {@code fuse_init_out}.
 *
 * <pre>
 *   0       4       8               12      16               18           20          24
 *   | major | minor | max readahead | flags | max background | congestion | max write | granularity |
 *   28          30              32       36        64
 *   | max pages | map alignment | flags2 | unused |
 * </pre>
 *
 * @param maxBackground maximum number of asynchronous requests in flight
 * @param congestion number of such requests at which the kernel throttles new ones
 * @param maxWriteBytes maximum payload of a WRITE
 * @param maxPages maximum number of pages per request
 */
public record FuseInitReply(
    int major,
    int minor,
    int maxReadAheadBytes,
    long flags,
    int maxBackground,
    int congestion,
    int maxWriteBytes,
    int maxPages) {
  public static final int BYTES = 64;

  // Time stamps carry nanoseconds.
  private static final int GRANULARITY_NANOS = 1;

  public void write(MemorySegment s, long at) {
    s.asSlice(at, BYTES).fill((byte) 0);
    StructFieldAccess.u32(s, at, major);
    StructFieldAccess.u32(s, at + 4, minor);
    StructFieldAccess.u32(s, at + 8, maxReadAheadBytes);
    StructFieldAccess.u32(s, at + 12, (int) flags);
    StructFieldAccess.u16(s, at + 16, maxBackground);
    StructFieldAccess.u16(s, at + 18, congestion);
    StructFieldAccess.u32(s, at + 20, maxWriteBytes);
    StructFieldAccess.u32(s, at + 24, GRANULARITY_NANOS);
    StructFieldAccess.u16(s, at + 28, maxPages);
    StructFieldAccess.u32(s, at + 32, (int) (flags >>> 32));
  }

  public static FuseInitReply read(MemorySegment s, long at) {
    return new FuseInitReply(
        StructFieldAccess.u32(s, at),
        StructFieldAccess.u32(s, at + 4),
        StructFieldAccess.u32(s, at + 8),
        Integer.toUnsignedLong(StructFieldAccess.u32(s, at + 12))
            | ((long) StructFieldAccess.u32(s, at + 32) << 32),
        StructFieldAccess.u16(s, at + 16),
        StructFieldAccess.u16(s, at + 18),
        StructFieldAccess.u32(s, at + 20),
        StructFieldAccess.u16(s, at + 28));
  }
}
