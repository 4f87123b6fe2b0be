package io.troupe.fuse.protocol;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/**
 * The reply to STATX, {@code fuse_statx_out}: the attributes of GETATTR and the birth time.
 *
 * <pre>
 *   0            8               12      16      32
 *   | attr valid | attr valid ns | flags | spare | fuse_statx |
 * </pre>
 *
 * {@code fuse_statx}, with relative offsets; a time is | seconds (i64) | nanos (u32) | 0 |:
 *
 * <pre>
 *   0      4         8            16      20    24    28           32    40     48             56
 *   | mask | blksize | attributes | nlink | uid | gid | mode (u16) | ino | size | 512 B blocks | attributes mask |
 *   64      80      96      112     128          132          136           144     256
 *   | atime | btime | ctime | mtime | rdev major | rdev minor | device of 8 | spare |
 * </pre>
 */
public final class FuseStatxReply {
  private static final int STATX = 32;
  public static final int BYTES = STATX + 256;

  // STATX_BASIC_STATS and STATX_BTIME of linux/stat.h.
  private static final int BASIC_STATS = 0x7ff;
  private static final int BTIME = 0x800;

  private FuseStatxReply() {}

  public static void write(
      MemorySegment s,
      long at,
      Attributes a,
      long allocatedBytes,
      KernelCacheTimeout kernelCacheTimeout) {
    s.asSlice(at, BYTES).fill((byte) 0);
    StructFieldAccess.u64(s, at, kernelCacheTimeout.seconds());
    StructFieldAccess.u32(s, at + 8, kernelCacheTimeout.nanos());
    long x = at + STATX;
    StructFieldAccess.u32(s, x, a.btime().isPresent() ? BASIC_STATS | BTIME : BASIC_STATS);
    StructFieldAccess.u32(s, x + 4, FuseAttr.PREFERRED_IO_BYTES);
    StructFieldAccess.u32(s, x + 16, a.nlink());
    StructFieldAccess.u32(s, x + 20, a.uid());
    StructFieldAccess.u32(s, x + 24, a.gid());
    StructFieldAccess.u16(s, x + 28, a.mode());
    StructFieldAccess.u64(s, x + 32, a.inode());
    StructFieldAccess.u64(s, x + 40, a.sizeBytes());
    StructFieldAccess.u64(s, x + 48, (allocatedBytes + 511) >>> 9);
    time(s, x + 64, a.atime());
    a.btime().ifPresent(t -> time(s, x + 80, t));
    time(s, x + 96, a.ctime());
    time(s, x + 112, a.mtime());
    // Splits the device number from MKNOD like new_decode_dev() in linux/kdev_t.h.
    StructFieldAccess.u32(s, x + 128, (a.rdev() & 0xfff00) >>> 8);
    StructFieldAccess.u32(s, x + 132, (a.rdev() & 0xff) | ((a.rdev() >>> 12) & 0xfff00));
  }

  /** Returns the birth time, or empty if the reply has none. */
  public static Optional<FileTime> btime(MemorySegment s, long at) {
    long x = at + STATX;
    return (StructFieldAccess.u32(s, x) & BTIME) == 0
        ? Optional.empty()
        : Optional.of(
            new FileTime(StructFieldAccess.u64(s, x + 80), StructFieldAccess.u32(s, x + 88)));
  }

  private static void time(MemorySegment s, long at, FileTime t) {
    StructFieldAccess.u64(s, at, t.seconds());
    StructFieldAccess.u32(s, at + 8, t.nanos());
  }
}
