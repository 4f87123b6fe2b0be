package io.troupe.mrc.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Acl;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.Caller;
import io.troupe.actors.fs.DirectoryEntry;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.snapshot.InformedStores;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.snapshot.SnapshotSet;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.actors.volume.DirectoryPage;
import io.troupe.actors.volume.FileScanPage;
import io.troupe.actors.volume.RenameMode;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.SnapshotScanPage;
import io.troupe.actors.volume.XattrMode;
import io.troupe.mrc.placement.DirectoryPlacement;
import io.troupe.testkit.SimEventLoop;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Applies the same random changes to two partitions, of which only one has snapshots. Each snapshot
 * must read like a copy of the other partition.
 */
final class SnapshotNamespaceSim {
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(1, 2)), 0);
  private static final int STEPS = 300;
  private static final List<Name> NAMES = Stream.of("a", "b", "c", "d", "e").map(Name::of).toList();

  /** Some are prefixes of others, also after padding with zeros. */
  private static final List<Name> XATTRS =
      Stream.of("user.a", "user.a\0", "user.ab", "user." + "z".repeat(250)).map(Name::of).toList();

  private static final List<OsdId> OSDS =
      List.of(NamespaceFixture.XLOCS.first().osds().getFirst(), new OsdId(new UUID(8, 8)));

  /** The trimming after the removal of a snapshot. */
  private record Trim(int removed, Optional<byte[]> position) {}

  /** A partition's records, with the batch that is being built. */
  private final class Partition {
    final InMemoryMetadataRecords records = new InMemoryMetadataRecords();
    final NamespaceReader namespace = new NamespaceReader(PARTITION, records);
    UncommittedRecordOverlay overlay = new UncommittedRecordOverlay(records);
    NamespaceWriter writer = newWriter();

    private NamespaceWriter newWriter() {
      NamespaceWriter next =
          new NamespaceWriter(
              PARTITION,
              overlay,
              new FileTime(second, 0),
              (inode, replicas) -> Result.ok(NamespaceFixture.XLOCS),
              DirectoryPlacement.WITH_PARENT,
              inode -> inode % 3 == 0,
              new ExplicitMtimeTracker());
      next.recordParents(inode -> {});
      next.snapshots().enable(rules);
      return next;
    }

    void commit() {
      records.commit(overlay);
      overlay = new UncommittedRecordOverlay(records);
      writer = newWriter();
    }
  }

  private final SimEventLoop dice;
  private final Set<SnapshotSafetyRule> rules;
  private final Partition tested;
  private final Partition plain;
  private final List<Long> directories = new ArrayList<>(List.of(FileId.ROOT_INODE));
  private final List<Long> inodes = new ArrayList<>(List.of(FileId.ROOT_INODE));

  /** The current location of each regular file that was ever created. */
  private final Map<Long, ReplicaLocationList> locations = new TreeMap<>();

  private final NavigableMap<Integer, InMemoryMetadataRecords> copies = new TreeMap<>();
  private final Deque<Trim> trims = new ArrayDeque<>();
  private long second = 1_000;
  private long version;
  private int last;

  SnapshotNamespaceSim(long seed, Set<SnapshotSafetyRule> rules) {
    this.dice = new SimEventLoop(seed);
    this.rules = rules;
    this.tested = new Partition();
    this.plain = new Partition();
    change(n -> n.lifecycle().initialize(NamespaceFixture.POLICY));
    for (int i = 0; i < STEPS; i++) {
      step();
    }
    commit();
    copies.keySet().forEach(this::checkSnapshot);
  }

  private void step() {
    switch (dice.random.nextInt(40)) {
      case 0, 1 -> takeSnapshot();
      case 2 -> {
        if (!copies.isEmpty()) {
          remove(anySnapshot());
        }
      }
      case 3, 4, 5 -> trimPage();
      case 6 -> {
        if (!copies.isEmpty()) {
          commit();
          checkSnapshot(anySnapshot());
          checkRetention();
        }
      }
      case 7 -> {
        if (dice.oneIn(5)) {
          changeManyEntries();
        }
      }
      case 8, 9 -> relocate();
      default -> changeAnything();
    }
    if (dice.oneIn(3)) {
      commit();
    }
  }

  private void commit() {
    second++;
    tested.commit();
    plain.commit();
  }

  // ---- changes

  private <T> Optional<T> change(Function<NamespaceWriter, Result<T>> operation) {
    Result<T> result = operation.apply(tested.writer);
    assertThat(result).isEqualTo(operation.apply(plain.writer));
    return result instanceof Result.Ok<T>(T value) ? Optional.of(value) : Optional.empty();
  }

  private void changeAnything() {
    long directory = dice.oneOf(directories);
    long other = dice.oneOf(directories);
    long inode = dice.oneOf(inodes);
    Name name = dice.oneOf(NAMES);
    Name newName = dice.oneOf(NAMES);
    Name xattr = dice.oneOf(XATTRS);
    int number = dice.random.nextInt(512);
    byte[] value =
        new byte[dice.oneIn(3) ? 0 : dice.oneIn(4) ? XattrRecordOperations.MAX_XATTR_BYTES : 3];
    Arrays.fill(value, (byte) number);
    switch (dice.random.nextInt(20)) {
      case 0, 1, 2 -> create(directory, name);
      case 3 ->
          change(n -> n.creates().makeDirectory(directory, name, 0755, Caller.ROOT))
              .ifPresent(
                  a -> {
                    directories.add(a.inode());
                    inodes.add(a.inode());
                  });
      case 4 ->
          change(
                  n ->
                      n.creates()
                          .makeSymlink(
                              directory, name, Name.of("to" + number).bytes(), Caller.ROOT))
              .ifPresent(a -> inodes.add(a.inode()));
      case 5 -> change(n -> n.creates().link(inode, directory, name));
      case 6, 7, 8 -> change(n -> n.unlinks().unlink(directory, name));
      case 9 -> change(n -> n.unlinks().removeDirectory(directory, name));
      case 10, 11 ->
          change(
              n ->
                  n.renames()
                      .rename(
                          directory,
                          name,
                          other,
                          newName,
                          number % 4 == 0 ? RenameMode.EXCHANGE : RenameMode.REPLACE));
      case 12, 13, 14 -> change(n -> n.xattrs().setXattr(inode, xattr, value, XattrMode.SET));
      case 15 -> change(n -> n.xattrs().removeXattr(inode, xattr));
      case 16 ->
          change(
              n ->
                  n.xattrs()
                      .setXattr(
                          inode,
                          number % 2 == 0 ? Acl.ACCESS : Acl.DEFAULT,
                          acl(number),
                          XattrMode.SET));
      case 17 ->
          change(n -> n.attributes().setAttributes(inode, AttributeChange.NONE.withMode(number)));
      case 18 ->
          change(n -> n.sizes().beginTruncate(inode, number, 0, Optional.empty()))
              .ifPresent(f -> change(n -> n.endTruncate(inode, f.attributes().truncateEpoch())));
      default ->
          plain
              .namespace
              .orphans(0, 100)
              .forEach(orphan -> change(n -> n.unlinks().releaseOrphan(orphan)));
    }
  }

  private static byte[] acl(int user) {
    return new Acl(
            List.of(
                new Acl.Entry(1, 7, -1),
                new Acl.Entry(2, 6, user),
                new Acl.Entry(4, 4, -1),
                new Acl.Entry(16, 6, -1),
                new Acl.Entry(32, 0, -1)))
        .encode();
  }

  private void create(long directory, Name name) {
    change(n -> n.creates().createFile(directory, name, 0644, Caller.ROOT, true))
        .map(f -> f.file().attributes().inode())
        .ifPresent(
            inode -> {
              locations.put(inode, NamespaceFixture.XLOCS);
              if (NAMES.contains(name)) {
                inodes.add(inode);
              }
            });
  }

  /** Changes more records than a chunk, a page of changes or a page of a trim has. */
  private void changeManyEntries() {
    for (int i = 0; i < 280; i++) {
      Name name = Name.of("many" + i);
      if (!dice.oneIn(20) && change(n -> n.unlinks().unlink(FileId.ROOT_INODE, name)).isEmpty()) {
        create(FileId.ROOT_INODE, name);
      }
    }
  }

  private void relocate() {
    commit();
    long inode = dice.oneOf(inodes);
    ReplicaLocationList before = locations.get(inode);
    if (before == null) {
      return;
    }
    OsdId from = before.first().osds().getFirst();
    OsdId to = OSDS.get(1 - OSDS.indexOf(from));
    Function<NamespaceWriter, Result<Done>> move =
        n -> n.relocate(inode, before.version(), from, to, List.of());
    if (isLive(inode)) {
      assertThat(change(move)).isPresent();
    } else if (isInSnapshot(inode)) {
      move.apply(tested.writer).orThrow();
    } else {
      return;
    }
    locations.put(inode, before.moved(from, to, List.of()));
  }

  // ---- snapshots

  private int anySnapshot() {
    return dice.oneOf(List.copyOf(copies.keySet()));
  }

  private void takeSnapshot() {
    commit();
    InMemoryMetadataRecords copy = new InMemoryMetadataRecords();
    Arrays.stream(MetadataTableId.values())
        .forEach(t -> copy.table(t).putAll(plain.records.table(t)));
    last += dice.oneIn(4) ? 2 : 1;
    copies.put(last, copy);
    install();
  }

  private void remove(int snapshot) {
    copies.remove(snapshot);
    trims.add(new Trim(snapshot, Optional.empty()));
    install();
  }

  private void install() {
    SnapshotSet set = new SnapshotSet(++version, last, List.copyOf(copies.keySet()));
    tested
        .writer
        .snapshots()
        .install(new SnapshotRecords.Installed(set, InformedStores.ALL))
        .orThrow();
  }

  private void trimPage() {
    Trim trim = trims.poll();
    if (trim != null) {
      tested
          .writer
          .trimVersions(trim.removed(), trim.position())
          .orThrow()
          .ifPresent(next -> trims.add(new Trim(trim.removed(), Optional.of(next))));
    }
  }

  // ---- checks

  private boolean isLive(long inode) {
    return plain.namespace.attributes(inode) instanceof Result.Ok<Attributes>;
  }

  private boolean isInSnapshot(long inode) {
    return copies.values().stream().anyMatch(copy -> named(copy, inode).isPresent());
  }

  private static Optional<InodeRecord> named(InMemoryMetadataRecords copy, long inode) {
    return new PartitionMetadataReader(PARTITION, copy)
        .inode(inode)
        .filter(r -> r.attributes().nlink() > 0);
  }

  private void checkSnapshot(int snapshot) {
    InMemoryMetadataRecords copy = Objects.requireNonNull(copies.get(snapshot));
    NamespaceReader expected = new NamespaceReader(PARTITION, copy);
    try (SnapshotNamespaceReader reader =
        new SnapshotNamespaceReader(PARTITION, tested.records, snapshot)) {
      NamespaceReader actual = reader.namespace();
      for (long directory : directories) {
        assertThat(list(actual, directory)).isEqualTo(list(expected, directory));
        NAMES.forEach(
            name ->
                assertThat(actual.lookup(directory, name))
                    .isEqualTo(expected.lookup(directory, name)));
      }
      for (long inode : inodes) {
        assertThat(reader.inode(inode).value().map(SnapshotNamespaceSim::contents))
            .isEqualTo(named(copy, inode).map(r -> contents(read(expected, r))));
        named(copy, inode)
            .ifPresent(
                r -> assertThat(contents(read(actual, r))).isEqualTo(contents(read(expected, r))));
      }
      int since = Objects.requireNonNullElse(copies.floorKey(dice.random.nextInt(snapshot)), 0);
      checkScans(reader, 0, copy);
      checkScans(reader, since, copy);
    }
  }

  /** What a scan finds, applied to the older snapshot, must yield the newer one. */
  private void checkScans(SnapshotNamespaceReader reader, int since, InMemoryMetadataRecords copy) {
    InMemoryMetadataRecords older = copies.getOrDefault(since, new InMemoryMetadataRecords());
    Map<Long, List<Object>> foundInodes = inodesOf(older);
    scan(position -> reader.inodes(since, 0, position))
        .forEach(
            c ->
                c.value()
                    .ifPresentOrElse(
                        v -> foundInodes.put(c.inode(), contents(v)),
                        () -> foundInodes.remove(c.inode())));
    assertThat(foundInodes).isEqualTo(inodesOf(copy));
    Map<List<Long>, SnapshotEntryChange.Link> foundEntries = entriesOf(older);
    scan(position -> reader.entries(since, 0, position))
        .forEach(
            c ->
                foundEntries.compute(
                    List.of(c.directory(), c.cookie()), (key, old) -> c.value().orElse(null)));
    assertThat(foundEntries).isEqualTo(entriesOf(copy));
  }

  static <T> List<T> scan(Function<Optional<byte[]>, SnapshotScanPage<T>> pages) {
    List<T> items = new ArrayList<>();
    Optional<byte[]> position = Optional.empty();
    do {
      SnapshotScanPage<T> page = pages.apply(position);
      items.addAll(page.items());
      position = page.next();
    } while (position.isPresent());
    return items;
  }

  private static List<DirectoryEntry> list(NamespaceReader namespace, long directory) {
    List<DirectoryEntry> entries = new ArrayList<>();
    long cookie = 0;
    while (namespace.readDirectory(directory, cookie, 150)
            instanceof Result.Ok<DirectoryPage>(DirectoryPage page)
        && entries.addAll(page.entries())) {
      cookie = page.next();
    }
    return entries;
  }

  private SnapshotInode read(NamespaceReader namespace, InodeRecord r) {
    long inode = r.attributes().inode();
    return new SnapshotInode(
        r.xlocs().isEmpty()
            ? r.describe()
            : r.locatedAt(Objects.requireNonNull(locations.get(inode))).describe(),
        r.onlyDirectory(),
        r.target().map(t -> namespace.readLink(inode).orThrow()),
        namespace.xattrs(inode).orThrow().stream()
            .map(name -> new SnapshotInode.Xattr(name, namespace.xattr(inode, name).orThrow()))
            .toList());
  }

  /** Makes the arrays comparable. */
  private static List<Object> contents(SnapshotInode inode) {
    return List.of(
        inode.layout(),
        inode.parent(),
        inode.target().map(ByteBuffer::wrap),
        inode.xattrs().stream().map(x -> List.of(x.name(), ByteBuffer.wrap(x.value()))).toList());
  }

  private Map<Long, List<Object>> inodesOf(InMemoryMetadataRecords copy) {
    Map<Long, List<Object>> all = new TreeMap<>();
    NamespaceReader namespace = new NamespaceReader(PARTITION, copy);
    for (byte[] key : copy.table(MetadataTableId.INODE).keySet()) {
      long inode = NamespaceKeys.inodeIn(key);
      named(copy, inode).ifPresent(r -> all.put(inode, contents(read(namespace, r))));
    }
    return all;
  }

  private static Map<List<Long>, SnapshotEntryChange.Link> entriesOf(InMemoryMetadataRecords copy) {
    Map<List<Long>, SnapshotEntryChange.Link> all = new HashMap<>();
    copy.table(MetadataTableId.DENTRY)
        .forEach(
            (key, value) -> {
              Dentry d = Dentry.decode(NamespaceKeys.cookieIn(key), value);
              all.put(
                  List.of(NamespaceKeys.inodeIn(key), d.cookie()),
                  new SnapshotEntryChange.Link(d.name(), d.inode()));
            });
    return all;
  }

  /**
   * A deleted file's data is kept while a snapshot has the file, and otherwise only until the trim
   * ends.
   */
  private void checkRetention() {
    PartitionMetadataReader tables = new PartitionMetadataReader(PARTITION, tested.records);
    Map<OsdId, Set<Long>> stored =
        OSDS.stream().collect(Collectors.toMap(osd -> osd, osd -> filesAt(tables, osd)));
    locations.forEach(
        (inode, location) -> {
          boolean isRetained = tables.retained(inode).isPresent();
          if (isLive(inode) || trims.isEmpty() || isInSnapshot(inode)) {
            assertThat(isRetained).isEqualTo(!isLive(inode) && isInSnapshot(inode));
          }
          assertThat(tables.garbage(inode).map(g -> List.of(g.xlocs(), g.retention().isPresent())))
              .isEqualTo(Optional.of(List.of(location, isRetained)).filter(g -> !isLive(inode)));
          stored.forEach(
              (osd, files) ->
                  assertThat(files.contains(inode))
                      .isEqualTo(location.has(osd) && (isRetained || isLive(inode))));
        });
  }

  private static Set<Long> filesAt(PartitionMetadataReader tables, OsdId osd) {
    Set<Long> files = new HashSet<>();
    FileScanPage page = new FileScanPage(List.of(), 0, false);
    while (!page.isLast()) {
      page = tables.filesAt(osd, page.lastLooked(), 7);
      files.addAll(page.inodes());
    }
    return files;
  }

  /** Removes the snapshots one by one, after which they must have left no trace. */
  void removeSnapshots() {
    while (!copies.isEmpty() || !trims.isEmpty()) {
      if (!copies.isEmpty()) {
        remove(anySnapshot());
      }
      while (!trims.isEmpty()) {
        trimPage();
      }
      commit();
      checkRetention();
      if (!copies.isEmpty()) {
        checkSnapshot(anySnapshot());
      }
    }
    // checkRetention has covered the garbage, whose locations differ after a retained file has
    // migrated.
    for (MetadataTableId table :
        EnumSet.complementOf(EnumSet.of(MetadataTableId.SNAPSHOT, MetadataTableId.GARBAGE))) {
      assertThat(dump(tested, table)).as(table.name()).isEqualTo(dump(plain, table));
    }
  }

  private static List<ByteBuffer> dump(Partition partition, MetadataTableId table) {
    return partition.records.table(table).entrySet().stream()
        .flatMap(e -> Stream.of(e.getKey(), e.getValue()))
        .map(ByteBuffer::wrap)
        .toList();
  }

  /** Removes the volume, after which only the deletion of all files' data must be left to do. */
  void removeVolume() {
    Optional<PurgePosition> next = Optional.of(PurgePosition.START);
    while (next.isPresent()) {
      next = tested.writer.lifecycle().destroyStep(next.get(), 50);
      commit();
    }
    assertThat(tested.namespace.garbage(0, Integer.MAX_VALUE))
        .isEqualTo(
            locations.entrySet().stream()
                .map(
                    e ->
                        new PartitionMetadataReader.DeletedFile(
                            e.getKey(), e.getValue(), Optional.empty()))
                .toList());
    for (MetadataTableId table :
        EnumSet.complementOf(EnumSet.of(MetadataTableId.HEAD, MetadataTableId.GARBAGE))) {
      assertThat(tested.records.table(table)).as(table.name()).isEmpty();
    }
  }
}
