package io.troupe.mrc.namespace;

import io.troupe.actors.id.PartitionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * The unfinished migrations of a partition's files. Stored in {@link MetadataTableId#HOLDER} since
 * protocol 22, big endian:
 *
 * <pre>
 *   key:   | volume uuid (16) | partition (2) | 4 (u8) | inode (8) |
 *   value: | format 1 (u8) | the wanted redundancy (i32) |
 * </pre>
 */
public final class FileMigrationRecords {
  private static final byte KIND = 4;
  private static final byte FORMAT = 1;

  private FileMigrationRecords() {}

  public static OptionalInt find(
      PartitionId partition, MetadataKeyValueReader records, long inode) {
    return records.get(MetadataTableId.HOLDER, key(partition, inode)).stream()
        .mapToInt(FileMigrationRecords::decode)
        .findAny();
  }

  /** Returns the inodes of the first migrating files. */
  public static List<Long> inodes(PartitionId partition, MetadataKeyValueReader records, int max) {
    List<Long> found = new ArrayList<>();
    byte[] first = key(partition, 0);
    records.scan(
        MetadataTableId.HOLDER,
        first,
        key(partition, -1),
        (key, value) -> {
          if (key.length == first.length) { // shorter keys name holders
            found.add(ByteBuffer.wrap(key).getLong(key.length - Long.BYTES));
          }
          return found.size() < max;
        });
    return found;
  }

  static void set(
      PartitionId partition, UncommittedRecordOverlay overlay, long inode, OptionalInt goal) {
    if (goal.isEmpty()) {
      overlay.delete(MetadataTableId.HOLDER, key(partition, inode));
    } else {
      ByteBuffer value = ByteBuffer.allocate(1 + Integer.BYTES).put(FORMAT).putInt(goal.getAsInt());
      overlay.put(MetadataTableId.HOLDER, key(partition, inode), value.array());
    }
  }

  private static byte[] key(PartitionId partition, long inode) {
    return new NamespaceKeys(partition.volume())
        .partitionPrefix(partition, 1 + Long.BYTES)
        .put(KIND)
        .putLong(inode)
        .array();
  }

  private static int decode(byte[] value) {
    if (value[0] != FORMAT) {
      throw new IllegalStateException("a migration record has unsupported format " + value[0]);
    }
    return ByteBuffer.wrap(value).getInt(1);
  }
}
