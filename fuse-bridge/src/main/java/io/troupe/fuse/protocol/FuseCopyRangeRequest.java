package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * COPY_FILE_RANGE, {@code fuse_copy_file_range_in}; it is answered as a WRITE is.
 *
 * <pre>
 *   0           8           16          24           32           40       48
 *   | handle in | offset in | inode out | handle out | offset out | length | flags |
 * </pre>
 */
public record FuseCopyRangeRequest(
    long from, long fromOffset, long toInode, long to, long toOffset, long length) {
  public static FuseCopyRangeRequest read(MemorySegment s, long at) {
    return new FuseCopyRangeRequest(
        StructFieldAccess.u64(s, at),
        StructFieldAccess.u64(s, at + 8),
        StructFieldAccess.u64(s, at + 16),
        StructFieldAccess.u64(s, at + 24),
        StructFieldAccess.u64(s, at + 32),
        StructFieldAccess.u64(s, at + 40));
  }
}
