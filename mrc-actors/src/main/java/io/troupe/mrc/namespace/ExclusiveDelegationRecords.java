package io.troupe.mrc.namespace;

import io.troupe.actors.id.PartitionId;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The inodes that each holder has claimed, so that the next Volume waits for its buffered changes.
 * Stored in {@link MetadataTableId#HOLDER}, big endian:
 *
 * <pre>
 *   key:   | volume uuid (16) | partition (2) | 2 (u8) | holder (8) | chunk (8) |
 *   value: | format 1 (u8) | bits (i64) |
 * </pre>
 *
 * Bit b of chunk c stands for inode 64 c + b. Chunk {@link #STATE} has {@link #OVERDUE} or {@link
 * #EVICTED} instead. A record without bits is deleted.
 */
public final class ExclusiveDelegationRecords {
  public static final long STATE = -1;

  /** The holder has been silent for the whole claim timeout. */
  public static final long OVERDUE = 1;

  /** The holder has lost its claims, and may still have a backlog. */
  public static final long EVICTED = 2;

  private static final byte KIND = 2;
  private static final byte FORMAT = 1;
  private static final int KEY_BYTES = 2 * Long.BYTES;

  /** Identifies a record within a partition. */
  public record Key(long holder, long chunk) {}

  private ExclusiveDelegationRecords() {}

  static Map<Key, Long> all(PartitionId partition, MetadataKeyValueReader records) {
    Map<Key, Long> all = new LinkedHashMap<>();
    byte[] first = encode(partition, new Key(0, 0));
    records.scan(
        MetadataTableId.HOLDER,
        first,
        NamespaceKeys.after(encode(partition, new Key(-1, -1))),
        (key, value) -> {
          if (key.length == first.length) { // shorter keys name holders
            ByteBuffer in = ByteBuffer.wrap(key, key.length - KEY_BYTES, KEY_BYTES);
            all.put(new Key(in.getLong(), in.getLong()), decode(value));
          }
          return true;
        });
    return all;
  }

  static void put(PartitionId partition, UncommittedRecordOverlay overlay, Key key, long bits) {
    if (bits == 0) {
      overlay.delete(MetadataTableId.HOLDER, encode(partition, key));
    } else {
      byte[] value = ByteBuffer.allocate(1 + Long.BYTES).put(FORMAT).putLong(bits).array();
      overlay.put(MetadataTableId.HOLDER, encode(partition, key), value);
    }
  }

  private static byte[] encode(PartitionId partition, Key key) {
    return new NamespaceKeys(partition.volume())
        .partitionPrefix(partition, 1 + KEY_BYTES)
        .put(KIND)
        .putLong(key.holder())
        .putLong(key.chunk())
        .array();
  }

  private static long decode(byte[] value) {
    if (value[0] != FORMAT) {
      throw new IllegalStateException(
          "an exclusive delegation record has unsupported format " + value[0]);
    }
    return ByteBuffer.wrap(value).getLong(1);
  }
}
