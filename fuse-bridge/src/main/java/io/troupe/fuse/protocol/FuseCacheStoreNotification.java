package io.troupe.fuse.protocol;

import java.lang.foreign.MemorySegment;

/**
 * A notification that puts data into the page cache, {@code fuse_notify_store_out}. It follows a
 * {@link FuseReplyHeader} with {@link #CODE} as error and 0 as unique.
 *
 * <pre>
 *   0           8            16         20        24
 *   | inode u64 | offset u64 | size u32 | padding | data
 * </pre>
 */
public final class FuseCacheStoreNotification {
  public static final int BYTES = 24;
  public static final int CODE = 4;

  private FuseCacheStoreNotification() {}

  /** Writes the notification without its data. */
  public static void writeHeader(MemorySegment s, long at, long inode, long offset, int bytes) {
    StructFieldAccess.u64(s, at, inode);
    StructFieldAccess.u64(s, at + 8, offset);
    StructFieldAccess.u32(s, at + 16, bytes);
    StructFieldAccess.u32(s, at + 20, 0);
  }

  /** Writes the notification for data at the start of a file. */
  public static void write(MemorySegment s, long at, long inode, MemorySegment data) {
    writeHeader(s, at, inode, 0, (int) data.byteSize());
    MemorySegment.copy(data, 0, s, at + BYTES, data.byteSize());
  }
}
