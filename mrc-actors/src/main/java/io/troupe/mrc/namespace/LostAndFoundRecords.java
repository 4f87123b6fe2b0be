package io.troupe.mrc.namespace;

import io.troupe.actors.id.PartitionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The index of a partition's per-user directories in {@code lost+found}, which lets {@code troupe
 * status} find them. Stored in {@link MetadataTableId#QUOTA} under the directory's inode number:
 *
 * <pre>
 *   | format (u8) | entries added since the directory was last empty (i64) |
 * </pre>
 *
 * <p>A record can outlive its directory. Release 0.3 ignores these records.
 */
record LostAndFoundRecords(PartitionId partition, MetadataKeyValueReader records) {
  private static final int MAX_LISTED = 1_000;

  byte[] key(long directory) {
    return new NamespaceKeys(partition.volume())
        .partitionPrefix(partition, 1 + Long.BYTES)
        .put(QuotaRecordReader.LOST_AND_FOUND)
        .putLong(directory)
        .array();
  }

  /** Returns the number of added entries; empty if the directory is not in the index. */
  Optional<Long> added(long directory) {
    return records
        .get(MetadataTableId.QUOTA, key(directory))
        .map(value -> ByteBuffer.wrap(value).getLong(1));
  }

  List<Long> directories() {
    List<Long> found = new ArrayList<>();
    records.scan(
        MetadataTableId.QUOTA,
        key(0),
        key(-1),
        (key, value) ->
            found.add(ByteBuffer.wrap(key).getLong(key.length - Long.BYTES))
                && found.size() < MAX_LISTED);
    return found;
  }
}
