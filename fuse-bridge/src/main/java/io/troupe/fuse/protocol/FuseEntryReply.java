package io.troupe.fuse.protocol;

import io.troupe.actors.fs.Attributes;
import java.lang.foreign.MemorySegment;

/**
 * The inode that a name resolves to, {@code fuse_entry_out}.
 *
 * <pre>
 *   0        8            16            24           32               36              40
 *   | nodeid | generation | entry valid | attr valid | entry valid ns | attr valid ns | attr |
 * </pre>
 *
 * Live inode numbers are never reused, so their generation is 0, unless a directory was restored.
 */
public final class FuseEntryReply {
  public static final int BYTES = 40 + FuseAttr.BYTES;

  private static final long ATTR = 40;

  private FuseEntryReply() {}

  public static void write(
      MemorySegment s,
      long at,
      Attributes a,
      long allocatedBytes,
      KernelCacheTimeout entry,
      KernelCacheTimeout attributes) {
    StructFieldAccess.u64(s, at, a.inode());
    StructFieldAccess.u64(s, at + 8, 0);
    StructFieldAccess.u64(s, at + 16, entry.seconds());
    StructFieldAccess.u64(s, at + 24, attributes.seconds());
    StructFieldAccess.u32(s, at + 32, entry.nanos());
    StructFieldAccess.u32(s, at + 36, attributes.nanos());
    FuseAttr.write(s, at + ATTR, a, allocatedBytes);
  }

  /** Replaces the inode number in an encoded entry with the kernel's node id. */
  public static void renumber(MemorySegment s, long at, RootInodeMapping rootInodeMapping) {
    StructFieldAccess.u64(s, at, rootInodeMapping.nodeOf(nodeId(s, at)));
  }

  /**
   * Sets the generation of an encoded entry. The kernel discards an inode whose generation has
   * changed.
   */
  public static void setGeneration(MemorySegment s, long at, long generation) {
    StructFieldAccess.u64(s, at + 8, generation);
  }

  /** Encodes a negative entry, which the kernel caches for the given time. */
  public static void writeNegative(MemorySegment s, long at, KernelCacheTimeout entry) {
    s.asSlice(at, BYTES).fill((byte) 0);
    StructFieldAccess.u64(s, at + 16, entry.seconds());
    StructFieldAccess.u32(s, at + 32, entry.nanos());
  }

  /** An entry that the kernel does not keep, for "." and ".." in READDIRPLUS. */
  public static void writeUncounted(MemorySegment s, long at) {
    s.asSlice(at, BYTES).fill((byte) 0);
  }

  public static long nodeId(MemorySegment s, long at) {
    return StructFieldAccess.u64(s, at);
  }

  public static Attributes attributes(MemorySegment s, long at) {
    return FuseAttr.read(s, at + ATTR);
  }
}
