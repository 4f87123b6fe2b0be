package io.troupe.mrc.namespace;

import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.BufferedMetadataChange;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The inode numbers that were reserved for restricted keys. Such a key may use only its own
 * numbers, each once, in ascending order, and with the OSDs that the MRC has chosen. Stored in
 * {@link MetadataTableId#QUOTA} under the last number of the range, big endian:
 *
 * <pre>
 *   | format (u8) | second (i64) | previous (i64) | grant: length (u16), UTF-8 |
 *   | distinct xloc sets (u8) | each, see {@link ReplicaLocationCodec} | for each unused number: its set (u8) |
 * </pre>
 */
final class InodeNumberReservations {
  private static final byte FORMAT = 1;

  /** Expired records that a mount's first reservation removes; a mount leaves about one. */
  private static final int MAX_SWEPT = 16;

  /**
   * The unused end of a reserved range.
   *
   * @param previous the last number of the mount's previous range, which expires once this one is
   *     used
   * @param locations the data locations of the unused numbers, ending with that of {@code last}
   */
  record ReservedRange(
      long last, long second, long previous, String grant, List<ReplicaLocationList> locations) {
    long next() {
      return last - locations.size() + 1;
    }

    boolean has(long inode) {
      return Long.compareUnsigned(inode - next(), locations.size()) < 0;
    }

    /** Returns the data locations of this number and the following ones. */
    List<ReplicaLocationList> from(long inode) {
      return locations.subList((int) (inode - next()), locations.size());
    }
  }

  private final PartitionId partition;
  private final UncommittedRecordOverlay overlay;
  private final String grant;

  /** The range in use, which {@link #flush} writes. */
  private Optional<ReservedRange> current = Optional.empty();

  InodeNumberReservations(PartitionId partition, UncommittedRecordOverlay overlay, String grant) {
    this.partition = partition;
    this.overlay = overlay;
    this.grant = grant;
  }

  /** Returns the grant's range in which this inode number is still unused. */
  static Optional<ReservedRange> find(
      PartitionId partition, MetadataKeyValueReader records, long inode, String grant) {
    return following(partition, records, inode, 1).stream()
        .filter(range -> range.has(inode) && range.grant().equals(grant))
        .findAny();
  }

  private static List<ReservedRange> following(
      PartitionId partition, MetadataKeyValueReader records, long inode, int max) {
    List<ReservedRange> found = new ArrayList<>();
    if (inode != -1) {
      records.scan(
          MetadataTableId.QUOTA,
          key(partition, inode),
          key(partition, -1),
          (key, value) -> found.add(decode(key, value)) && found.size() < max);
    }
    return found;
  }

  void add(ReservedInodeRange granted, long previous) {
    long second = granted.at().seconds();
    if (previous == 0) {
      following(partition, overlay, 0, MAX_SWEPT).stream()
          .filter(range -> second - range.second() > BufferedMetadataChange.KEPT.toSeconds())
          .forEach(range -> overlay.delete(MetadataTableId.QUOTA, key(partition, range.last())));
    }
    store(
        new ReservedRange(
            granted.first() + granted.places().size() - 1,
            second,
            previous,
            grant,
            granted.places()));
  }

  /** Returns a number's data location; empty if the number is used or belongs to another key. */
  Optional<ReplicaLocationList> locationOf(long inode) {
    if (current.filter(range -> range.has(inode)).isEmpty()) {
      flush();
      current = find(partition, overlay, inode, grant);
    }
    return current.map(range -> range.from(inode).getFirst());
  }

  /** Uses up a number for which {@link #locationOf} succeeded, and the numbers before it. */
  void use(long inode) {
    ReservedRange range = current.orElseThrow();
    removeEarlier(range);
    current =
        Optional.of(
            new ReservedRange(range.last(), range.second(), 0, grant, range.from(inode + 1)));
  }

  private void removeEarlier(ReservedRange range) {
    ReservedRange later = range;
    while (later.previous() != 0 && Long.compareUnsigned(later.previous(), later.last()) < 0) {
      Optional<ReservedRange> earlier = find(partition, overlay, later.previous(), grant);
      if (earlier.isEmpty() || earlier.get().last() != later.previous()) {
        return;
      }
      later = earlier.get();
      overlay.delete(MetadataTableId.QUOTA, key(partition, later.last()));
    }
  }

  void flush() {
    current.ifPresent(this::store);
    current = Optional.empty();
  }

  private void store(ReservedRange range) {
    if (range.locations().isEmpty()) {
      overlay.delete(MetadataTableId.QUOTA, key(partition, range.last()));
    } else {
      overlay.put(MetadataTableId.QUOTA, key(partition, range.last()), encode(range));
    }
  }

  private static byte[] key(PartitionId partition, long inode) {
    return new NamespaceKeys(partition.volume())
        .partitionPrefix(partition, 1 + Long.BYTES)
        .put(QuotaRecordReader.RESERVATION)
        .putLong(inode)
        .array();
  }

  private static byte[] encode(ReservedRange range) {
    byte[] grantBytes = range.grant().getBytes(StandardCharsets.UTF_8);
    List<ReplicaLocationList> distinct = range.locations().stream().distinct().toList();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(
        ByteBuffer.allocate(1 + 2 * Long.BYTES + Short.BYTES)
            .put(FORMAT)
            .putLong(range.second())
            .putLong(range.previous())
            .putShort((short) grantBytes.length)
            .array());
    out.writeBytes(grantBytes);
    out.write(distinct.size());
    distinct.forEach(place -> out.writeBytes(ReplicaLocationCodec.encode(place)));
    range.locations().forEach(place -> out.write(distinct.indexOf(place)));
    return out.toByteArray();
  }

  private static ReservedRange decode(byte[] key, byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    if (in.get() != FORMAT) {
      throw new IllegalStateException(
          "an inode number reservation has unsupported format " + value[0]);
    }
    long second = in.getLong();
    long previous = in.getLong();
    byte[] grantBytes = new byte[Short.toUnsignedInt(in.getShort())];
    in.get(grantBytes);
    List<ReplicaLocationList> distinct =
        Stream.generate(() -> ReplicaLocationCodec.decode(in))
            .limit(Byte.toUnsignedInt(in.get()))
            .toList();
    List<ReplicaLocationList> locations =
        Stream.generate(() -> distinct.get(Byte.toUnsignedInt(in.get())))
            .limit(in.remaining())
            .toList();
    long last = ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
    return new ReservedRange(
        last, second, previous, new String(grantBytes, StandardCharsets.UTF_8), locations);
  }
}
