package io.troupe.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.directory.VolumePolicyNames;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.quota.Account;
import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Quota;
import io.troupe.actors.snapshot.SnapshotDirectoryNames;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSchedule;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.DirectoryCookies;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.backup.catalog.VolumeDescription;
import io.troupe.backup.repository.ContentHash;
import io.troupe.gateway.snapshot.SnapshotReader;
import io.troupe.gateway.snapshot.VolumeSnapshots;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * A volume with snapshots, in memory. Nodes and their content are immutable, so a snapshot is a
 * copy of two maps.
 */
final class MemoryVolume implements VolumeSnapshots {
  static final long ROOT = FileId.ROOT_INODE;
  private static final int OBJECT_BYTES = 256 << 10;
  private static final ReplicaLocationList LOCATION =
      new ReplicaLocationList(
          1,
          List.of(
              new ReplicaLocation(new StripingPolicy(OBJECT_BYTES, 1), List.of(OsdId.ofSet(1)))));
  static final VolumeDescription DESCRIPTION =
      new VolumeDescription(
          "home",
          new VolumePolicy(
              new StripingPolicy(OBJECT_BYTES, 1),
              0755,
              1,
              2,
              Optional.of(MetadataDurability.ALWAYS),
              3,
              Set.of(VolumeFeature.QUOTAS)),
          2,
          3,
          List.of(new Quota(Account.ofUser(7), new Amount(100, 5), Amount.NONE)),
          VolumePolicyNames.DEFAULT,
          SnapshotDirectoryNames.DEFAULT);

  private record Node(
      Attributes attributes, long parent, byte[] content, List<SnapshotInode.Xattr> xattrs) {}

  private record Position(long directory, long cookie) {}

  private record State(
      SnapshotInfo info, Map<Long, Node> nodes, Map<Position, SnapshotEntryChange.Link> entries) {}

  private final Map<Long, Node> nodes = new HashMap<>();
  private final Map<Position, SnapshotEntryChange.Link> entries = new HashMap<>();
  private final Map<Integer, State> snapshots = new TreeMap<>();
  private int lastSnapshot;
  private long lastInode = 100;
  private long ticks;
  final AtomicLong readBytes = new AtomicLong();

  /** For each damaged file, the offset of a byte whose read fails. */
  final Map<Long, Long> badBytes = new ConcurrentHashMap<>();

  /** The files whose objects cannot be listed. */
  final Set<Long> unlistable = ConcurrentHashMap.newKeySet();

  /** Whether a failed read is caused by an outage. */
  volatile boolean isOffline;

  /** The files on a store that is known to be offline. */
  final Set<Long> offlineFiles = ConcurrentHashMap.newKeySet();

  /** The clients that the next snapshots leave out. */
  volatile List<String> silentClients = List.of();

  MemoryVolume() {
    nodes.put(
        ROOT,
        new Node(
            new Attributes(
                ROOT, 040755, 2, 0, 0, 0, 0, 0, FileTime.EPOCH, FileTime.EPOCH, FileTime.EPOCH),
            ROOT,
            new byte[0],
            List.of()));
  }

  long add(long parent, String name, int mode, byte[] content) {
    lastInode++;
    long inode = lastInode | ((lastInode % 3) << 40);
    FileTime now = new FileTime(++ticks, 5);
    nodes.put(
        inode,
        new Node(
            new Attributes(
                inode, mode, 0, -2, 7, 0, content.length, 0, new FileTime(-5, 1), now, now),
            parent,
            content,
            List.of()));
    link(inode, parent, name);
    return inode;
  }

  long addFile(long parent, String name, byte[] content) {
    return add(parent, name, 0100644, content);
  }

  long addDirectory(long parent, String name) {
    return add(parent, name, 040750, new byte[0]);
  }

  void link(long inode, long parent, String name) {
    entries.put(
        new Position(parent, DirectoryCookies.first(Name.of(name))),
        new SnapshotEntryChange.Link(Name.of(name), inode));
    addLinks(inode, 1);
  }

  void unlink(long parent, String name) {
    long inode =
        Objects.requireNonNull(
                entries.remove(new Position(parent, DirectoryCookies.first(Name.of(name)))))
            .inode();
    addLinks(inode, -1);
    if (node(inode).attributes().nlink() == 0) {
      nodes.remove(inode);
    }
  }

  private void addLinks(long inode, int change) {
    Node old = node(inode);
    nodes.put(
        inode,
        new Node(
            old.attributes().withLinks(old.attributes().nlink() + change),
            old.parent(),
            old.content(),
            old.xattrs()));
  }

  void setXattr(long inode, String name, String value) {
    Node old = node(inode);
    nodes.put(
        inode,
        new Node(
            old.attributes(),
            old.parent(),
            old.content(),
            List.of(new SnapshotInode.Xattr(Name.of(name), value.getBytes(UTF_8)))));
  }

  void touchAccessTime(long inode) {
    Node old = node(inode);
    Attributes a = old.attributes();
    nodes.put(
        inode,
        new Node(
            a.withTimes(new FileTime(++ticks, 0), a.mtime(), a.ctime()),
            old.parent(),
            old.content(),
            old.xattrs()));
  }

  byte[] content(long inode) {
    return node(inode).content().clone();
  }

  void setContent(long inode, byte[] content) {
    Node old = node(inode);
    nodes.put(
        inode,
        new Node(
            old.attributes().withSize(content.length, 0), old.parent(), content, old.xattrs()));
  }

  void write(long inode, int offset, byte[] bytes) {
    byte[] content =
        Arrays.copyOf(
            node(inode).content(), Math.max(node(inode).content().length, offset + bytes.length));
    System.arraycopy(bytes, 0, content, offset, bytes.length);
    setContent(inode, content);
  }

  private Node node(long inode) {
    return Objects.requireNonNull(nodes.get(inode));
  }

  /** Describes each path of the current tree, as {@link BackupFixture#tree} does for a backup. */
  Map<String, String> tree() {
    Map<String, String> tree = new TreeMap<>();
    describe(ROOT, "", tree);
    return tree;
  }

  private void describe(long inode, String path, Map<String, String> tree) {
    Node node = node(inode);
    tree.put(path, describe(node.attributes(), node.content(), node.xattrs()));
    if (node.attributes().isDirectory()) {
      entries.forEach(
          (position, link) -> {
            if (position.directory() == inode) {
              describe(link.inode(), path + "/" + link.name(), tree);
            }
          });
    }
  }

  static String describe(Attributes a, byte[] content, List<SnapshotInode.Xattr> xattrs) {
    return List.of(
            a.mode(),
            a.nlink(),
            a.uid(),
            a.gid(),
            a.sizeBytes(),
            a.atime(),
            a.mtime(),
            ContentHash.of(content),
            xattrs.stream().map(x -> x.name() + "=" + new String(x.value(), UTF_8)).toList())
        .toString();
  }

  List<String> snapshotNames() {
    return Futures.await(list()).snapshots().stream().map(SnapshotInfo::name).toList();
  }

  @Override
  public synchronized CompletionStage<Result<SnapshotInfo>> create(
      String name, SnapshotInfo.Origin origin) {
    if (snapshotNames().contains(name)) {
      return AsyncResultCombinators.failed(Errno.EEXIST);
    }
    lastSnapshot++;
    SnapshotInfo info =
        new SnapshotInfo(
            lastSnapshot,
            name,
            FileTime.of(
                Instant.parse("2030-01-01T12:00:00Z").plus(Duration.ofDays(lastSnapshot - 1))),
            origin,
            silentClients);
    snapshots.put(lastSnapshot, new State(info, Map.copyOf(nodes), Map.copyOf(entries)));
    return AsyncResultCombinators.ok(info);
  }

  @Override
  public synchronized CompletionStage<Result<SnapshotList>> list() {
    return AsyncResultCombinators.ok(
        new SnapshotList(
            snapshots.values().stream().map(State::info).toList(),
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.empty()));
  }

  @Override
  public synchronized CompletionStage<Result<Done>> remove(String name) {
    return snapshots.values().removeIf(state -> state.info().name().equals(name))
        ? AsyncResultCombinators.done()
        : AsyncResultCombinators.failed(Errno.ENOENT);
  }

  @Override
  public CompletionStage<Result<Done>> setSchedule(
      Optional<SnapshotSchedule> schedule, Duration delay) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletionStage<Result<Map<Integer, Long>>> exclusiveBytes() {
    throw new UnsupportedOperationException();
  }

  @Override
  public SnapshotReader reader(SnapshotInfo snapshot) {
    return new Reader(state(snapshot.number()));
  }

  private synchronized State state(int number) {
    return Optional.ofNullable(snapshots.get(number))
        .orElseThrow(() -> new FsException(Errno.ESTALE, ""));
  }

  private static <K, V> Stream<K> changedKeys(Map<K, V> before, Map<K, V> after) {
    return Stream.concat(before.keySet().stream(), after.keySet().stream())
        .distinct()
        .filter(key -> !Objects.equals(before.get(key), after.get(key)));
  }

  private final class Reader implements SnapshotReader {
    private final State state;

    Reader(State state) {
      this.state = state;
    }

    @Override
    public SnapshotInfo info() {
      return state.info();
    }

    @Override
    public Iterator<SnapshotInodeChange> inodes(int since, long fromInode) {
      return changedKeys(since == 0 ? Map.of() : state(since).nodes(), state.nodes())
          .filter(inode -> inode >= fromInode)
          .sorted()
          .map(inode -> new SnapshotInodeChange(inode, inode(inode), false))
          .iterator();
    }

    @Override
    public Iterator<ScannedInode> scanInodes(int since, long fromInode, boolean allowsOffline) {
      if (!offlineFiles.isEmpty() && !allowsOffline) {
        throw new FsException(Errno.EIO, "an OSD is offline");
      }
      Map<Long, Node> before = since == 0 ? Map.of() : state(since).nodes();
      Map<Long, ScannedInode> all = new TreeMap<>();
      inodes(since, fromInode)
          .forEachRemaining(
              change -> {
                Node old = before.get(change.inode());
                Node now = state.nodes().get(change.inode());
                all.put(
                    change.inode(),
                    new ScannedInode(
                        change,
                        old == null
                            || now == null
                            || !Arrays.equals(old.content(), now.content())));
              });
      for (long inode : offlineFiles) {
        if (inode >= fromInode) {
          all.put(
              inode, new ScannedInode(new SnapshotInodeChange(inode, inode(inode), false), true));
        }
      }
      return all.values().iterator();
    }

    @Override
    public boolean isOffline(SnapshotInode file) {
      return offlineFiles.contains(file.attributes().inode());
    }

    @Override
    public void requireOnline(SnapshotInode file) {
      if (isOffline) {
        throw new FsException(Errno.EIO, "an OSD is offline");
      }
    }

    private boolean isBad(SnapshotInode file, long offset, long length) {
      long bad = badBytes.getOrDefault(file.attributes().inode(), -1L);
      return bad >= offset && bad < offset + length;
    }

    @Override
    public Iterator<SnapshotEntryChange> entries(int since, long fromDirectory) {
      return changedKeys(since == 0 ? Map.of() : state(since).entries(), state.entries())
          .filter(p -> p.directory() >= fromDirectory)
          .sorted(Comparator.comparingLong(Position::directory).thenComparingLong(Position::cookie))
          .map(
              p ->
                  new SnapshotEntryChange(
                      p.directory(), p.cookie(), Optional.ofNullable(state.entries().get(p))))
          .iterator();
    }

    @Override
    public Optional<SnapshotInode> inode(long inode) {
      return Optional.ofNullable(state.nodes().get(inode))
          .map(
              node ->
                  new SnapshotInode(
                      new AttributesAndLayout(
                          node.attributes(), Optional.of(LOCATION), Optional.empty()),
                      node.parent(),
                      Optional.of(node.content())
                          .filter(_ -> node.attributes().type() == FileType.SYMLINK),
                      node.xattrs()));
    }

    private static byte[] contentIn(State snapshot, SnapshotInode file) {
      return Objects.requireNonNull(snapshot.nodes().get(file.attributes().inode())).content();
    }

    /** Reports as little as the contract allows: nothing beyond the smaller size. */
    @Override
    public Iterator<Long> objects(SnapshotInode file, int since) {
      if (unlistable.contains(file.attributes().inode())) {
        return Stream.<Long>generate(
                () -> {
                  throw new FsException(Errno.EIO, "the index is lost");
                })
            .iterator();
      }
      byte[] now = contentIn(state, file);
      byte[] before = since == 0 ? new byte[now.length] : contentIn(state(since), file);
      int common = Math.min(now.length, before.length);
      List<Long> objects = new ArrayList<>();
      for (int at = 0; at < common; at += OBJECT_BYTES) {
        int end = Math.min(common, at + OBJECT_BYTES);
        if (!Arrays.equals(now, at, end, before, at, end)) {
          objects.add((long) at / OBJECT_BYTES);
        }
      }
      return objects.iterator();
    }

    @Override
    public CompletionStage<Result<Integer>> read(
        SnapshotInode file, long offset, MemorySegment destination) {
      byte[] content = contentIn(state, file);
      int count = (int) Math.min(destination.byteSize(), content.length - offset);
      if (isBad(file, offset, count)) {
        return AsyncResultCombinators.failed(Errno.EIO);
      }
      destination.copyFrom(MemorySegment.ofArray(content).asSlice(offset, count));
      readBytes.addAndGet(count);
      return AsyncResultCombinators.ok(count);
    }

    @Override
    public List<CompletionStage<Result<byte[]>>> readSmallFiles(List<SnapshotInode> files) {
      assertThat(files).hasSizeLessThanOrEqualTo(256);
      files.forEach(file -> readBytes.addAndGet(file.attributes().sizeBytes()));
      return files.stream()
          .map(
              file ->
                  isBad(file, 0, Long.MAX_VALUE)
                      ? AsyncResultCombinators.<byte[]>failed(Errno.EIO)
                      : AsyncResultCombinators.ok(contentIn(state, file)))
          .toList();
    }
  }
}
