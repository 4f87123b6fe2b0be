package io.troupe.mrc.namespace;

import io.troupe.actors.id.PartitionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The index of a partition's per-user directories in {@code lost+found}, which lets {@code troupe
 * status} find them. Stored in {@link MetadataTableId#QUOTA} under the directory's inode number,
 * with only a format byte as the value.
 *
 * <p>A record can outlive its directory. Release 0.3 ignores these records.
 */
record LostAndFoundRecords(PartitionId partition, MetadataKeyValueReader records) {
  private static final byte FORMAT = 1;
  private static final int MAX_LISTED = 1_000;

  byte[] key(long directory) {
    return new NamespaceKeys(partition.volume())
        .partitionPrefix(partition, 1 + Long.BYTES)
        .put(QuotaRecordReader.LOST_AND_FOUND)
        .putLong(directory)
        .array();
  }

  static byte[] value() {
    return new byte[] {FORMAT};
  }

  boolean contains(long directory) {
    return records.get(MetadataTableId.QUOTA, key(directory)).isPresent();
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
