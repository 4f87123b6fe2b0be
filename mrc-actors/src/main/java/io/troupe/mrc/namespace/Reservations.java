package io.troupe.mrc.namespace;

import io.troupe.actors.delegation.Deferred;
import io.troupe.actors.delegation.Reserved;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.PartitionId;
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
 * {@link Table#QUOTA} under the last number of the range, big endian:
 *
 * <pre>
 *   | format (u8) | second (i64) | previous (i64) | grant: length (u16), UTF-8 |
 *   | distinct xloc sets (u8) | each, see {@link XLocCodec} | for each unused number: its set (u8) |
 * </pre>
 */
final class Reservations {
  private static final byte FORMAT = 1;

  /** Expired records that a mount's first reservation removes; a mount leaves about one. */
  private static final int SWEPT = 16;

  /**
   * The unused end of a reserved range.
   *
   * @param previous the last number of the mount's previous range, which expires once this one is
   *     used
   * @param places the data locations of the unused numbers, ending with that of {@code last}
   */
  record Run(long last, long second, long previous, String grant, List<XLocSet> places) {
    long next() {
      return last - places.size() + 1;
    }

    boolean has(long inode) {
      return Long.compareUnsigned(inode - next(), places.size()) < 0;
    }

    /** Returns the data locations of this number and the following ones. */
    List<XLocSet> from(long inode) {
      return places.subList((int) (inode - next()), places.size());
    }
  }

  private final PartitionId partition;
  private final Overlay overlay;
  private final String grant;

  /** The range in use, which {@link #flush} writes. */
  private Optional<Run> current = Optional.empty();

  Reservations(PartitionId partition, Overlay overlay, String grant) {
    this.partition = partition;
    this.overlay = overlay;
    this.grant = grant;
  }

  /** Returns the grant's range in which this inode number is still unused. */
  static Optional<Run> find(PartitionId partition, Records records, long inode, String grant) {
    return following(partition, records, inode, 1).stream()
        .filter(run -> run.has(inode) && run.grant().equals(grant))
        .findAny();
  }

  private static List<Run> following(PartitionId partition, Records records, long inode, int most) {
    List<Run> found = new ArrayList<>();
    if (inode != -1) {
      records.scan(
          Table.QUOTA,
          key(partition, inode),
          key(partition, -1),
          (key, value) -> found.add(decode(key, value)) && found.size() < most);
    }
    return found;
  }

  void add(Reserved given, long previous) {
    long second = given.at().seconds();
    if (previous == 0) {
      following(partition, overlay, 0, SWEPT).stream()
          .filter(run -> second - run.second() > Deferred.KEPT.toSeconds())
          .forEach(run -> overlay.delete(Table.QUOTA, key(partition, run.last())));
    }
    store(
        new Run(
            given.first() + given.places().size() - 1, second, previous, grant, given.places()));
  }

  /** Returns a number's data location; empty if the number is used or belongs to another key. */
  Optional<XLocSet> place(long inode) {
    if (current.filter(run -> run.has(inode)).isEmpty()) {
      flush();
      current = find(partition, overlay, inode, grant);
    }
    return current.map(run -> run.from(inode).getFirst());
  }

  /** Uses up a number for which {@link #place} succeeded, and the numbers before it. */
  void use(long inode) {
    Run run = current.orElseThrow();
    removeEarlier(run);
    current = Optional.of(new Run(run.last(), run.second(), 0, grant, run.from(inode + 1)));
  }

  private void removeEarlier(Run run) {
    Run later = run;
    while (later.previous() != 0 && Long.compareUnsigned(later.previous(), later.last()) < 0) {
      Optional<Run> earlier = find(partition, overlay, later.previous(), grant);
      if (earlier.isEmpty() || earlier.get().last() != later.previous()) {
        return;
      }
      later = earlier.get();
      overlay.delete(Table.QUOTA, key(partition, later.last()));
    }
  }

  void flush() {
    current.ifPresent(this::store);
    current = Optional.empty();
  }

  private void store(Run run) {
    if (run.places().isEmpty()) {
      overlay.delete(Table.QUOTA, key(partition, run.last()));
    } else {
      overlay.put(Table.QUOTA, key(partition, run.last()), encode(run));
    }
  }

  private static byte[] key(PartitionId partition, long inode) {
    return new Keys(partition.volume())
        .within(partition, 1 + Long.BYTES)
        .put(QuotaRecords.RESERVATION)
        .putLong(inode)
        .array();
  }

  private static byte[] encode(Run run) {
    byte[] words = run.grant().getBytes(StandardCharsets.UTF_8);
    List<XLocSet> distinct = run.places().stream().distinct().toList();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(
        ByteBuffer.allocate(1 + 2 * Long.BYTES + Short.BYTES)
            .put(FORMAT)
            .putLong(run.second())
            .putLong(run.previous())
            .putShort((short) words.length)
            .array());
    out.writeBytes(words);
    out.write(distinct.size());
    distinct.forEach(place -> out.writeBytes(XLocCodec.encode(place)));
    run.places().forEach(place -> out.write(distinct.indexOf(place)));
    return out.toByteArray();
  }

  private static Run decode(byte[] key, byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    if (in.get() != FORMAT) {
      throw new IllegalStateException("a reservation has format " + value[0]);
    }
    long second = in.getLong();
    long previous = in.getLong();
    byte[] words = new byte[Short.toUnsignedInt(in.getShort())];
    in.get(words);
    List<XLocSet> distinct =
        Stream.generate(() -> XLocCodec.decode(in)).limit(Byte.toUnsignedInt(in.get())).toList();
    List<XLocSet> places =
        Stream.generate(() -> distinct.get(Byte.toUnsignedInt(in.get())))
            .limit(in.remaining())
            .toList();
    long last = ByteBuffer.wrap(key).getLong(key.length - Long.BYTES);
    return new Run(last, second, previous, new String(words, StandardCharsets.UTF_8), places);
  }
}
