package io.troupe.mrc.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotSchedule;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.mrc.namespace.SnapshotRecords.Installed;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The coordinator's durable state. Record 0 is the head, and each snapshot has a record with its
 * number. Texts are a length (u16) and UTF-8.
 *
 * <pre>
 *   head     | format 1 (u8) | {@link Installed} | pending (i32) | removals (u16) | each: number (i32) |
 *            | interval (i64, s; 0 for none) | retention (text) |
 *   snapshot | format 1 (u8) | token (i64) | created (i64, ns) | origin (text) | name (text) | left out (u8) | each: text |
 * </pre>
 *
 * @param installed what all partitions and stores are to have
 * @param pending the number of the snapshot that is being taken, or 0. Only that attempt may send
 *     the set
 * @param removing of each run of removed snapshots whose versions may remain, the lowest number
 * @param entries oldest first
 */
record SnapshotCatalog(
    Installed installed,
    int pending,
    List<Integer> removing,
    Optional<SnapshotSchedule> schedule,
    List<Entry> entries) {
  static final SnapshotCatalog EMPTY =
      new SnapshotCatalog(Installed.NONE, 0, List.of(), Optional.empty(), List.of());

  private static final byte FORMAT = 1;

  /** A snapshot, with the token of the request that created it. */
  record Entry(SnapshotInfo info, long token) {}

  SnapshotSet set() {
    return installed.set();
  }

  List<SnapshotInfo> snapshots() {
    return entries.stream().map(Entry::info).toList();
  }

  boolean hasName(String name) {
    return entries.stream().anyMatch(e -> e.info().name().equals(name));
  }

  /** Reserves a number whose slot is free, and adds it to the set. */
  SnapshotCatalog withPending() {
    Set<Integer> slots =
        set().live().stream().map(SnapshotInfo::slotOf).collect(Collectors.toSet());
    int number = set().last() + 1;
    while (slots.contains(SnapshotInfo.slotOf(number))) {
      number++;
    }
    SnapshotSet next =
        new SnapshotSet(
            set().version() + 1,
            number,
            Stream.concat(set().live().stream(), Stream.of(number)).toList());
    return new SnapshotCatalog(
        new Installed(next, installed.informed()), number, removing, schedule, entries);
  }

  /** Completes the pending snapshot. */
  SnapshotCatalog withCreated(Entry entry, InformedStores informed) {
    return new SnapshotCatalog(
            installed,
            0,
            removing,
            schedule,
            Stream.concat(entries.stream(), Stream.of(entry)).toList())
        .withInformed(informed);
  }

  /** Removes a snapshot, which may be the pending one. */
  SnapshotCatalog without(int number) {
    if (!set().contains(number)) {
      return this;
    }
    SnapshotSet next =
        new SnapshotSet(
            set().version() + 1,
            set().last(),
            set().live().stream().filter(n -> n != number).toList());
    Map<Integer, Integer> lowestOfRun = new TreeMap<>();
    Stream.concat(removing.stream(), Stream.of(number))
        .forEach(n -> lowestOfRun.merge(next.newestUpTo(n), n, Math::min));
    return new SnapshotCatalog(
        new Installed(next, next.live().isEmpty() ? InformedStores.ALL : installed.informed()),
        pending == number ? 0 : pending,
        List.copyOf(lowestOfRun.values()),
        schedule,
        entries.stream().filter(e -> e.info().number() != number).toList());
  }

  SnapshotCatalog withInformed(InformedStores informed) {
    return new SnapshotCatalog(
        new Installed(new SnapshotSet(set().version() + 1, set().last(), set().live()), informed),
        pending,
        removing,
        schedule,
        entries);
  }

  SnapshotCatalog withTrimmed(int removed) {
    return new SnapshotCatalog(
        installed,
        pending,
        removing.stream().filter(n -> n != removed).toList(),
        schedule,
        entries);
  }

  SnapshotCatalog withSchedule(Optional<SnapshotSchedule> next) {
    return new SnapshotCatalog(installed, pending, removing, next, entries);
  }

  // ---- records

  /** Returns the records that differ from those of an earlier state. */
  Map<Integer, Optional<byte[]>> changesSince(SnapshotCatalog before) {
    Map<Integer, Optional<byte[]>> changes = new TreeMap<>();
    Set<Integer> old =
        before.entries.stream()
            .map(e -> e.info().number())
            .collect(Collectors.toCollection(HashSet::new));
    entries.stream()
        .filter(e -> !old.remove(e.info().number()))
        .forEach(e -> changes.put(e.info().number(), Optional.of(encode(out -> write(e, out)))));
    old.forEach(number -> changes.put(number, Optional.empty()));
    changes.put(0, Optional.of(encode(this::writeHead)));
    return changes;
  }

  private interface Encoder {
    void write(DataOutputStream out) throws IOException;
  }

  private static byte[] encode(Encoder encoder) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeByte(FORMAT);
      encoder.write(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  private void writeHead(DataOutputStream out) throws IOException {
    out.write(installed.encode());
    out.writeInt(pending);
    out.writeShort(removing.size());
    for (int number : removing) {
      out.writeInt(number);
    }
    out.writeLong(schedule.map(s -> s.every().toSeconds()).orElse(0L));
    write(schedule.map(s -> s.keep().toString()).orElse(""), out);
  }

  private static void write(Entry entry, DataOutputStream out) throws IOException {
    out.writeLong(entry.token());
    out.writeLong(entry.info().created().toNanos());
    write(entry.info().origin().name(), out);
    write(entry.info().name(), out);
    out.writeByte(entry.info().leftOut().size());
    for (String label : entry.info().leftOut()) {
      write(label, out);
    }
  }

  private static void write(String text, DataOutputStream out) throws IOException {
    byte[] bytes = text.getBytes(UTF_8);
    out.writeShort(bytes.length);
    out.write(bytes);
  }

  static SnapshotCatalog decode(SortedMap<Integer, byte[]> records) {
    if (records.isEmpty()) {
      return EMPTY;
    }
    ByteBuffer in = open(records.firstEntry().getValue());
    Installed installed = Installed.decode(in);
    int pending = in.getInt();
    List<Integer> removing = new ArrayList<>();
    for (int left = in.getShort(); left > 0; left--) {
      removing.add(in.getInt());
    }
    long seconds = in.getLong();
    Optional<SnapshotSchedule> schedule =
        seconds == 0
            ? Optional.empty()
            : Optional.of(
                new SnapshotSchedule(Duration.ofSeconds(seconds), RetentionPolicy.parse(text(in))));
    return new SnapshotCatalog(
        installed,
        pending,
        removing,
        schedule,
        records.tailMap(1).entrySet().stream()
            .map(e -> entry(e.getKey(), open(e.getValue())))
            .toList());
  }

  private static ByteBuffer open(byte[] record) {
    if (record[0] != FORMAT) {
      throw new IllegalStateException(
          "the catalog of snapshots has unsupported format " + record[0]);
    }
    return ByteBuffer.wrap(record).position(1);
  }

  private static Entry entry(int number, ByteBuffer in) {
    long token = in.getLong();
    FileTime created = FileTime.ofNanos(in.getLong());
    SnapshotInfo.Origin origin = SnapshotInfo.Origin.valueOf(text(in));
    String name = text(in);
    List<String> leftOut = new ArrayList<>();
    for (int left = in.get(); left > 0; left--) {
      leftOut.add(text(in));
    }
    return new Entry(new SnapshotInfo(number, name, created, origin, leftOut), token);
  }

  private static String text(ByteBuffer in) {
    byte[] bytes = new byte[Short.toUnsignedInt(in.getShort())];
    in.get(bytes);
    return new String(bytes, UTF_8);
  }
}
