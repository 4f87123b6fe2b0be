package io.troupe.osd.store;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The record that each commit of a file's writes replaces. Without a synced end it is just the
 * owner's note, whose format is 1. Release 0.2 ignores a note of any other format.
 *
 * <pre>
 *   | format 2 (u8) | truncate epoch (i32) | position (i64) | mtime (i64, ns) | the owner's note |
 * </pre>
 */
record FileLastSyncRecord(SyncedSizeAndMtime syncedEnd, byte[] ownerState) {
  private static final byte FORMAT = 2;
  private static final int HEADER_BYTES = 21;

  byte[] encode() {
    return syncedEnd.equals(SyncedSizeAndMtime.NONE)
        ? ownerState
        : ByteBuffer.allocate(HEADER_BYTES + ownerState.length)
            .put(FORMAT)
            .putInt(syncedEnd.truncateEpoch())
            .putLong(syncedEnd.position())
            .putLong(syncedEnd.mtime().toNanos())
            .put(ownerState)
            .array();
  }

  static FileLastSyncRecord decode(byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    if (value.length <= HEADER_BYTES || in.get() != FORMAT) {
      return new FileLastSyncRecord(SyncedSizeAndMtime.NONE, value);
    }
    return new FileLastSyncRecord(
        new SyncedSizeAndMtime(in.getInt(), in.getLong(), FileTime.ofNanos(in.getLong())),
        Arrays.copyOfRange(value, HEADER_BYTES, value.length));
  }
}
