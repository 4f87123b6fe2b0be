package io.troupe.mrc.namespace;

import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.SnapshotSet;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Reads a partition's records in {@link MetadataTableId#SNAPSHOT}. Each key is the partition's
 * prefix and one of these:
 *
 * <pre>
 *   | 0 |               a {@link SnapshotSet}, and then the informed stores
 *   | 1 | inode (8) |   no value: the file has a pending truncate
 *   | 2 | number (4) |  a record of the coordinator, in the first partition only
 *
 *   informed stores: | count (i32), or -1 for all | each: uuid (16) |
 * </pre>
 */
public final class SnapshotRecords {
  private static final byte SET = 0;
  private static final byte PENDING_TRUNCATE = 1;
  private static final byte CATALOG = 2;

  /** What the coordinator has installed in a partition. */
  public record Installed(SnapshotSet set, InformedStores informed) {
    public static final Installed NONE = new Installed(SnapshotSet.NONE, InformedStores.ALL);

    public byte[] encode() {
      byte[] numbers = set.encode();
      ByteBuffer out =
          ByteBuffer.allocate(numbers.length + 4 + 16 * informed.stores().size())
              .put(numbers)
              .putInt(informed.areAll() ? -1 : informed.stores().size());
      informed.stores().stream()
          .map(OsdId::uuid)
          .sorted()
          .forEach(
              id -> out.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits()));
      return out.array();
    }

    /** Decodes a value and advances the buffer past it. */
    public static Installed decode(ByteBuffer in) {
      SnapshotSet set = SnapshotSet.decode(in);
      int count = in.getInt();
      Set<OsdId> stores = new HashSet<>();
      for (int i = 0; i < count; i++) {
        stores.add(new OsdId(new UUID(in.getLong(), in.getLong())));
      }
      return new Installed(set, new InformedStores(count < 0, stores));
    }
  }

  private final PartitionId partition;
  private final MetadataKeyValueReader records;

  public SnapshotRecords(PartitionId partition, MetadataKeyValueReader records) {
    this.partition = partition;
    this.records = records;
  }

  private ByteBuffer key(byte kind, int more) {
    return new NamespaceKeys(partition.volume()).partitionPrefix(partition, 1 + more).put(kind);
  }

  byte[] setKey() {
    return key(SET, 0).array();
  }

  byte[] pendingTruncateKey(long inode) {
    return key(PENDING_TRUNCATE, Long.BYTES).putLong(inode).array();
  }

  byte[] catalogKey(int number) {
    return key(CATALOG, Integer.BYTES).putInt(number).array();
  }

  public Installed installed() {
    return records
        .get(MetadataTableId.SNAPSHOT, setKey())
        .map(ByteBuffer::wrap)
        .map(Installed::decode)
        .orElse(Installed.NONE);
  }

  /** Returns some of the files whose truncate an OSD may not have applied. */
  public List<Long> pendingTruncates(int max) {
    List<Long> found = new ArrayList<>();
    scan(
        PENDING_TRUNCATE,
        (key, value) ->
            found.add(ByteBuffer.wrap(key).getLong(key.length - Long.BYTES)) && found.size() < max);
    return found;
  }

  /** Returns the coordinator's record 0. */
  public Optional<byte[]> catalogHead() {
    return records.get(MetadataTableId.SNAPSHOT, catalogKey(0));
  }

  /** Returns the coordinator's records by number. */
  public SortedMap<Integer, byte[]> catalog() {
    SortedMap<Integer, byte[]> found = new TreeMap<>();
    scan(
        CATALOG,
        (key, value) -> {
          found.put(ByteBuffer.wrap(key).getInt(key.length - Integer.BYTES), value);
          return true;
        });
    return found;
  }

  private void scan(byte kind, MetadataKeyValueReader.Visitor visitor) {
    byte[] prefix = key(kind, 0).array();
    records.scan(MetadataTableId.SNAPSHOT, prefix, NamespaceKeys.successor(prefix), visitor);
  }
}
