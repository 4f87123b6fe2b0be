package io.troupe.mrc.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.fs.FileTime;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.RetentionPolicy;
import io.troupe.actors.snapshot.SnapshotDirectoryNames;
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
import java.time.Instant;
import java.time.temporal.ChronoUnit;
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
 * number. Negative numbers belong to {@link RegistrationStore}. Texts are a length (u16) and UTF-8.
 *
 * <pre>
 *   head     | format 1 (u8) | {@link Installed} | pending (i32) | removals (u16) | each: number (i32) |
 *            | interval (i64, s; 0 for none) | retention (text) |
 *   format 2 | the same, and | directory name (text) | spared up to (i32) | spared until (i64, s) |
 *   snapshot | format 1 (u8) | token (i64) | created (i64, ns) | origin (text) | name (text) | left out (u8) | each: text |
 * </pre>
 *
 * <p>The head has format 2 only if it needs it, after a request that clients send from protocol 22
 * on.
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
    Settings settings,
    List<Entry> entries) {
  static final SnapshotCatalog EMPTY =
      new SnapshotCatalog(Installed.NONE, 0, List.of(), Settings.DEFAULT, List.of());

  private static final byte FORMAT = 1;

  private static final byte FORMAT_WITH_SETTINGS = 2;

  /** What administrators have set. */
  record Settings(Optional<SnapshotSchedule> schedule, RemovalDelay delay, String directoryName) {
    static final Settings DEFAULT =
        new Settings(Optional.empty(), RemovalDelay.NONE, SnapshotDirectoryNames.DEFAULT);

    private boolean fitsFirstFormat() {
      return delay.equals(RemovalDelay.NONE)
          && directoryName.equals(SnapshotDirectoryNames.DEFAULT)
          && schedule.map(s -> s.keep().zone().isEmpty()).orElse(true);
    }
  }

  /** The schedule removes no snapshot with at most this number before that time. */
  record RemovalDelay(int upToNumber, Instant until) {
    static final RemovalDelay NONE = new RemovalDelay(0, Instant.EPOCH);

    boolean spares(SnapshotInfo snapshot, Instant now) {
      return snapshot.number() <= upToNumber && now.isBefore(until);
    }
  }

  /** A snapshot, with the token of the request that created it. */
  record Entry(SnapshotInfo info, long token) {}

  Optional<SnapshotSchedule> schedule() {
    return settings.schedule();
  }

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
        new Installed(next, installed.informed()), number, removing, settings, entries);
  }

  /** Completes the pending snapshot. */
  SnapshotCatalog withCreated(Entry entry, InformedStores informed) {
    return new SnapshotCatalog(
            installed,
            0,
            removing,
            settings,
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
        settings,
        entries.stream().filter(e -> e.info().number() != number).toList());
  }

  SnapshotCatalog withInformed(InformedStores informed) {
    return new SnapshotCatalog(
        new Installed(new SnapshotSet(set().version() + 1, set().last(), set().live()), informed),
        pending,
        removing,
        settings,
        entries);
  }

  SnapshotCatalog withTrimmed(int removed) {
    return new SnapshotCatalog(
        installed,
        pending,
        removing.stream().filter(n -> n != removed).toList(),
        settings,
        entries);
  }

  /**
   * Changes the schedule.
   *
   * @param delayUntil see {@link io.troupe.actors.volume.SnapshotRequest.SetSchedule}
   */
  SnapshotCatalog withSchedule(Optional<SnapshotSchedule> next, Optional<Instant> delayUntil) {
    RemovalDelay delay = RemovalDelay.NONE;
    if (next.isPresent() && delayUntil.isPresent()) {
      if (next.map(SnapshotSchedule::keep).equals(schedule().map(SnapshotSchedule::keep))) {
        delay = settings.delay();
      } else if (!next.get().expired(snapshots()).isEmpty()) {
        delay = new RemovalDelay(set().last(), delayUntil.get().truncatedTo(ChronoUnit.SECONDS));
      }
    }
    return new SnapshotCatalog(
        installed, pending, removing, new Settings(next, delay, settings.directoryName()), entries);
  }

  SnapshotCatalog withDirectoryName(String name) {
    return new SnapshotCatalog(
        installed, pending, removing, new Settings(schedule(), settings.delay(), name), entries);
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
        .forEach(
            e -> changes.put(e.info().number(), Optional.of(encode(FORMAT, out -> write(e, out)))));
    old.forEach(number -> changes.put(number, Optional.empty()));
    changes.put(
        0,
        Optional.of(
            encode(settings.fitsFirstFormat() ? FORMAT : FORMAT_WITH_SETTINGS, this::writeHead)));
    return changes;
  }

  private interface Encoder {
    void write(DataOutputStream out) throws IOException;
  }

  private static byte[] encode(byte format, Encoder encoder) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeByte(format);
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
    out.writeLong(schedule().map(s -> s.every().toSeconds()).orElse(0L));
    write(schedule().map(s -> s.keep().toString()).orElse(""), out);
    if (!settings.fitsFirstFormat()) {
      write(settings.directoryName(), out);
      out.writeInt(settings.delay().upToNumber());
      out.writeLong(settings.delay().until().getEpochSecond());
    }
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
    byte[] head = records.get(0);
    if (head == null) {
      return EMPTY;
    }
    ByteBuffer in = open(head);
    Installed installed = Installed.decode(in);
    int pending = in.getInt();
    List<Integer> removing = new ArrayList<>();
    for (int left = in.getShort(); left > 0; left--) {
      removing.add(in.getInt());
    }
    long seconds = in.getLong();
    String retention = text(in);
    Optional<SnapshotSchedule> schedule =
        seconds == 0
            ? Optional.empty()
            : Optional.of(
                new SnapshotSchedule(
                    Duration.ofSeconds(seconds), RetentionPolicy.parse(retention)));
    boolean hasSettings = in.get(0) == FORMAT_WITH_SETTINGS;
    String directoryName = hasSettings ? text(in) : SnapshotDirectoryNames.DEFAULT;
    RemovalDelay delay =
        hasSettings
            ? new RemovalDelay(in.getInt(), Instant.ofEpochSecond(in.getLong()))
            : RemovalDelay.NONE;
    return new SnapshotCatalog(
        installed,
        pending,
        removing,
        new Settings(schedule, delay, directoryName),
        records.tailMap(1).entrySet().stream()
            .map(e -> entry(e.getKey(), open(e.getValue())))
            .toList());
  }

  private static ByteBuffer open(byte[] record) {
    if (record[0] != FORMAT && record[0] != FORMAT_WITH_SETTINGS) {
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

  static String text(ByteBuffer in) {
    byte[] bytes = new byte[Short.toUnsignedInt(in.getShort())];
    in.get(bytes);
    return new String(bytes, UTF_8);
  }
}
