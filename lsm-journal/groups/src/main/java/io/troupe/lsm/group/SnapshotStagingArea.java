package io.troupe.lsm.group;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Reader;
import io.troupe.lsm.WriteBatch;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * Stores received snapshot chunks unchanged until all have arrived. They are never served, only
 * copied into the group's ranges.
 *
 * <pre>
 * index group.staging: group u64, number u64 → chunk ({@link SnapshotChunkFormat})
 * </pre>
 */
final class SnapshotStagingArea {

  private static final String STAGING = ReplicatedLogStore.RESERVED + "staging";

  private final ReplicationGroupId group;
  private final Index index;

  SnapshotStagingArea(ReplicationGroupBackingStore store, ReplicationGroupId group) {
    this.group = group;
    this.index = store.index(STAGING);
  }

  void put(WriteBatch batch, long number, byte[] chunk) {
    batch.put(index, key(number), chunk);
  }

  void clear(WriteBatch batch) {
    batch.deleteRange(index, key(0), end());
  }

  Optional<byte[]> read(Reader reader, long number) {
    return reader.get(index, key(number));
  }

  boolean isEmpty(Reader reader) {
    try (Cursor cursor = reader.cursor(index, KeyRange.between(key(0), end()))) {
      return !cursor.next();
    }
  }

  /**
   * Whether a repair of the store has dropped chunks of a fully received snapshot, which has at
   * least one. The number of chunks is not stored, so the loss of only the last ones goes
   * unnoticed.
   */
  boolean hasGap(Reader reader) {
    long expected = 0;
    try (Cursor cursor = reader.cursor(index, KeyRange.between(key(0), end()))) {
      while (cursor.next()) {
        if (!Arrays.equals(cursor.key(), key(expected++))) {
          return true;
        }
      }
    }
    return expected == 0;
  }

  private byte[] key(long number) {
    return ByteBuffer.allocate(2 * Long.BYTES).putLong(group.value()).putLong(number).array();
  }

  private byte[] end() {
    return ByteBuffer.allocate(Long.BYTES).putLong(group.value() + 1).array();
  }
}
