package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * One entry of a listing, {@code fuse_dirent}. In READDIRPLUS a {@link FuseEntryReply} precedes it.
 *
 * <pre>
 *   0     8        16            20     24
 *   | ino | offset | name length | type | name … | zeros to a multiple of 8 |
 * </pre>
 *
 * The offset is the position at which the listing resumes after this entry.
 */
public final class FuseDirent {
  private static final int NAME = 24;

  private FuseDirent() {}

  /** Returns the padded size of an entry. */
  public static int bytes(int nameLength) {
    return (NAME + nameLength + 7) & ~7;
  }

  /** Encodes an entry and zeroes its padding. */
  public static void write(
      MemorySegment s, long at, long inode, long offset, int type, byte[] name) {
    StructFieldAccess.u64(s, at, inode);
    StructFieldAccess.u64(s, at + 8, offset);
    StructFieldAccess.u32(s, at + 16, name.length);
    StructFieldAccess.u32(s, at + 20, type);
    if (name.length > 0) {
      // All padding is in the last eight bytes. The name then overwrites the rest of them.
      StructFieldAccess.u64(s, at + bytes(name.length) - 8, 0);
    }
    MemorySegment.copy(name, 0, s, ValueLayout.JAVA_BYTE, at + NAME, name.length);
  }

  public static long inode(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at);
  }

  public static long offset(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at + 8);
  }

  public static int type(MemorySegment s, long at) {
    return StructFieldAccess.u32(s, at + 20);
  }

  public static byte[] name(MemorySegment s, long at) {
    return s.asSlice(at + NAME, StructFieldAccess.u32(s, at + 16)).toArray(ValueLayout.JAVA_BYTE);
  }
}
