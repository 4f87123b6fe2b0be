package io.troupe.mrc.namespace;

import io.troupe.actors.fs.Name;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.snapshot.SnapshotSet;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The preserved versions of a partition's inodes, directory entries and extended attributes; {@link
 * SnapshotSet} says what they mean. Keys are big endian, and "rest" is the record's key without the
 * volume.
 *
 * <pre>
 *   VERSION | volume uuid (16) | partition (2) | table (1) | rest | snapshot (4) |  the old value; empty if there was none
 *   CHANGED | volume uuid (16) | partition (2) | snapshot (4) | table (1) | rest |  empty
 * </pre>
 *
 * <p>In VERSION, the name of an extended attribute is padded with zeros to 255 bytes and followed
 * by its length, so that the versions of one record are adjacent and the records keep their order.
 */
final class RecordVersions {
  /** The versioned tables. Their position is stored. */
  static final List<MetadataTableId> TABLES =
      List.of(MetadataTableId.INODE, MetadataTableId.DENTRY, MetadataTableId.XATTR);

  private static final int VOLUME_BYTES = 16;
  private static final int PREFIX_BYTES = 18;
  private static final int INODE_KEY_BYTES = 24;
  private static final int PADDED_XATTR_KEY_BYTES = INODE_KEY_BYTES + Name.MAX_BYTES + 1;

  /** Identifies a version. */
  record Id(MetadataTableId table, byte[] key, int snapshot) {}

  /**
   * Visits one version, and returns whether to continue. The value is empty if the record did not
   * exist.
   */
  interface Visitor {
    boolean visit(Id id, Optional<byte[]> value);
  }

  private final PartitionId partition;
  private final NamespaceKeys keys;
  private final MetadataKeyValueReader records;

  RecordVersions(PartitionId partition, MetadataKeyValueReader records) {
    this.partition = partition;
    this.keys = new NamespaceKeys(partition.volume());
    this.records = records;
  }

  private ByteBuffer versionPrefix(MetadataTableId table, byte[] key, int more) {
    return keys.partitionPrefix(partition, 1 + key.length - VOLUME_BYTES + more)
        .put((byte) TABLES.indexOf(table))
        .put(key, VOLUME_BYTES, key.length - VOLUME_BYTES);
  }

  byte[] versionKey(Id id) {
    byte[] key = id.key();
    if (id.table() == MetadataTableId.XATTR) {
      key = Arrays.copyOf(key, PADDED_XATTR_KEY_BYTES);
      key[key.length - 1] = (byte) (id.key().length - INODE_KEY_BYTES);
    }
    return versionPrefix(id.table(), key, Integer.BYTES).putInt(id.snapshot()).array();
  }

  byte[] changedKey(Id id) {
    int rest = id.key().length - VOLUME_BYTES;
    return keys.partitionPrefix(partition, 5 + rest)
        .putInt(id.snapshot())
        .put((byte) TABLES.indexOf(id.table()))
        .put(id.key(), VOLUME_BYTES, rest)
        .array();
  }

  private static byte[] recordKey(byte[] stored, int from, int length) {
    return ByteBuffer.allocate(VOLUME_BYTES + length)
        .put(stored, 0, VOLUME_BYTES)
        .put(stored, from, length)
        .array();
  }

  private static Id inVersionKey(MetadataTableId table, byte[] stored) {
    int end = stored.length - Integer.BYTES;
    int length =
        table == MetadataTableId.XATTR
            ? Long.BYTES + Byte.toUnsignedInt(stored[end - 1])
            : end - PREFIX_BYTES - 1;
    return new Id(
        table, recordKey(stored, PREFIX_BYTES + 1, length), ByteBuffer.wrap(stored).getInt(end));
  }

  private static Id inChangedKey(byte[] stored) {
    int rest = PREFIX_BYTES + 5;
    return new Id(
        TABLES.get(stored[rest - 1]),
        recordKey(stored, rest, stored.length - rest),
        ByteBuffer.wrap(stored).getInt(PREFIX_BYTES));
  }

  private static Optional<byte[]> valueOf(MetadataTableId table, byte[] stored) {
    // An extended attribute may be empty, so its versions begin with a byte that marks it present.
    return stored.length == 0
        ? Optional.empty()
        : Optional.of(
            table == MetadataTableId.XATTR ? Arrays.copyOfRange(stored, 1, stored.length) : stored);
  }

  static byte[] encode(MetadataTableId table, Optional<byte[]> value) {
    return value
        .map(
            v ->
                table == MetadataTableId.XATTR
                    ? ByteBuffer.allocate(1 + v.length).put((byte) 1).put(v).array()
                    : v)
        .orElseGet(() -> new byte[0]);
  }

  /** Visits a record's versions with numbers in a range, both inclusive, oldest first. */
  void scanRecord(MetadataTableId table, byte[] key, int from, int through, Visitor visitor) {
    Id first = new Id(table, key, from);
    if (from == through) {
      records
          .get(MetadataTableId.VERSION, versionKey(first))
          .ifPresent(value -> visitor.visit(first, valueOf(table, value)));
    } else if (from < through) {
      records.scan(
          MetadataTableId.VERSION,
          versionKey(first),
          NamespaceKeys.after(versionKey(new Id(table, key, through))),
          (stored, value) -> visitor.visit(inVersionKey(table, stored), valueOf(table, value)));
    }
  }

  /** Whether a record has a version in a range of numbers whose value satisfies the condition. */
  boolean anyMatch(
      MetadataTableId table,
      byte[] key,
      int from,
      int through,
      Predicate<Optional<byte[]>> condition) {
    boolean[] found = {false};
    scanRecord(
        table,
        key,
        from,
        through,
        (id, value) -> {
          found[0] = condition.test(value);
          return !found[0];
        });
    return found[0];
  }

  /** Visits the versions of a range of records, by key and then oldest first. */
  void scanRange(MetadataTableId table, byte[] from, byte[] to, Visitor visitor) {
    byte[] last =
        Arrays.compareUnsigned(to, keys.endOf(partition)) < 0
            ? Arrays.copyOf(to, INODE_KEY_BYTES)
            : Arrays.copyOf(from, VOLUME_BYTES);
    records.scan(
        MetadataTableId.VERSION,
        versionPrefix(table, from, 0).array(),
        NamespaceKeys.successor(versionPrefix(table, last, 0).array()),
        (stored, value) -> {
          Id id = inVersionKey(table, stored);
          return Arrays.compareUnsigned(id.key(), to) < 0
              && (Arrays.compareUnsigned(id.key(), from) < 0
                  || visitor.visit(id, valueOf(table, value)));
        });
  }

  /**
   * Returns some versions with numbers in a range, by number and then by key.
   *
   * @param position the {@link #changedKey} after which to continue
   */
  List<Id> changed(int from, int below, Optional<byte[]> position, int limit) {
    List<Id> found = new ArrayList<>();
    byte[] start = position.map(NamespaceKeys::after).orElseGet(() -> changedPrefix(from));
    if (Arrays.compareUnsigned(start, changedPrefix(below)) < 0) {
      records.scan(
          MetadataTableId.CHANGED,
          start,
          changedPrefix(below),
          (key, value) -> found.add(inChangedKey(key)) && found.size() < limit);
    }
    return found;
  }

  private byte[] changedPrefix(int snapshot) {
    return keys.partitionPrefix(partition, Integer.BYTES).putInt(snapshot).array();
  }

  /**
   * Returns the lowest keys, from the given one on, of the records that have a version with a
   * number in a range.
   */
  NavigableSet<byte[]> changedKeys(
      MetadataTableId table, int from, int below, byte[] firstKey, int limit) {
    NavigableSet<byte[]> found = new TreeSet<>(Arrays::compareUnsigned);
    for (List<Id> next = changed(from, below, Optional.empty(), 1);
        !next.isEmpty();
        next = changed(next.getFirst().snapshot() + 1, below, Optional.empty(), 1)) {
      byte[] start = changedKey(new Id(table, firstKey, next.getFirst().snapshot()));
      records.scan(
          MetadataTableId.CHANGED,
          start,
          NamespaceKeys.successor(Arrays.copyOf(start, PREFIX_BYTES + 5)),
          (stored, value) -> {
            byte[] key = inChangedKey(stored).key();
            found.add(key);
            return found.size() <= limit || !Arrays.equals(found.removeLast(), key);
          });
    }
    return found;
  }
}
