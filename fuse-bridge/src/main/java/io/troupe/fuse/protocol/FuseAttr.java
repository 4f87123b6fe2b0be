package io.troupe.fuse.protocol;

import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import java.lang.foreign.MemorySegment;

/**
 * Attributes of an inode, {@code fuse_attr}.
 *
 * <pre>
 *   0     8      16              24      32      40      48         52         56
 *   | ino | size | 512 B blocks | atime | mtime | ctime | atime ns | mtime ns | ctime ns |
 *   60     64      68    72    76     80        84      88
 *   | mode | nlink | uid | gid | rdev | blksize | flags |
 * </pre>
 */
public final class FuseAttr {
  public static final int BYTES = 88;

  /** The value of st_blksize, which programs use as their minimum I/O size. */
  static final int PREFERRED_IO_BYTES = 4096;

  private FuseAttr() {}

  /** Encodes the attributes. The allocated size may differ from the file's length. */
  public static void write(MemorySegment s, long at, Attributes a, long allocatedBytes) {
    StructFieldAccess.u64(s, at, a.inode());
    StructFieldAccess.u64(s, at + 8, a.sizeBytes());
    StructFieldAccess.u64(s, at + 16, (allocatedBytes + 511) >>> 9);
    StructFieldAccess.u64(s, at + 24, a.atime().seconds());
    StructFieldAccess.u64(s, at + 32, a.mtime().seconds());
    StructFieldAccess.u64(s, at + 40, a.ctime().seconds());
    StructFieldAccess.u32(s, at + 48, a.atime().nanos());
    StructFieldAccess.u32(s, at + 52, a.mtime().nanos());
    StructFieldAccess.u32(s, at + 56, a.ctime().nanos());
    StructFieldAccess.u32(s, at + 60, a.mode());
    StructFieldAccess.u32(s, at + 64, a.nlink());
    StructFieldAccess.u32(s, at + 68, a.uid());
    StructFieldAccess.u32(s, at + 72, a.gid());
    StructFieldAccess.u32(s, at + 76, a.rdev());
    StructFieldAccess.u32(s, at + 80, PREFERRED_IO_BYTES);
    StructFieldAccess.u32(s, at + 84, 0);
  }

  /** Decodes the attributes. The truncate epoch is not encoded, and is 0. */
  public static Attributes read(MemorySegment s, long at) {
    return new Attributes(
        StructFieldAccess.u64(s, at),
        StructFieldAccess.u32(s, at + 60),
        StructFieldAccess.u32(s, at + 64),
        StructFieldAccess.u32(s, at + 68),
        StructFieldAccess.u32(s, at + 72),
        StructFieldAccess.u32(s, at + 76),
        StructFieldAccess.u64(s, at + 8),
        0,
        new FileTime(StructFieldAccess.u64(s, at + 24), StructFieldAccess.u32(s, at + 48)),
        new FileTime(StructFieldAccess.u64(s, at + 32), StructFieldAccess.u32(s, at + 52)),
        new FileTime(StructFieldAccess.u64(s, at + 40), StructFieldAccess.u32(s, at + 56)));
  }
}
