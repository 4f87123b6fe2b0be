package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * A notification that invalidates a cached inode, {@code fuse_notify_inval_inode_out}. It follows a
 * {@link FuseReplyHeader} with {@link #CODE} as error and 0 as unique.
 *
 * <pre>
 *   0           8              16
 *   | inode u64 | offset (i64) | length (i64) |
 * </pre>
 *
 * A negative offset invalidates only the attributes, which takes no inode lock. Otherwise the pages
 * in the range are invalidated too.
 */
public final class FuseInvalidateInodeNotification {
  public static final int BYTES = 24;
  public static final int CODE = 2;

  private FuseInvalidateInodeNotification() {}

  /**
   * Encodes an invalidation of the pages that overlap a range. A length of 0 means no limit. The
   * kernel waits for pages with I/O in flight.
   */
  public static void write(MemorySegment s, long at, long inode, long offset, long length) {
    StructFieldAccess.u64(s, at, inode);
    StructFieldAccess.u64(s, at + 8, offset);
    StructFieldAccess.u64(s, at + 16, length);
  }

  public static void writeAttributesOnly(MemorySegment s, long at, long inode) {
    StructFieldAccess.u64(s, at, inode);
    StructFieldAccess.u64(s, at + 8, -1);
    StructFieldAccess.u64(s, at + 16, 0);
  }
}
