package io.troupe.gateway.history;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileTime;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.fs.Name;
import io.troupe.actors.id.FileId;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.DirectoryCookies;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.actors.volume.SnapshotInodeChange;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;

/**
 * A snapshot that a test edits. Its scans for changes report every record that an edit has touched.
 */
final class InMemorySnapshot implements SnapshotReader {
  private final int number;
  private final SortedMap<Long, Node> inodes = new TreeMap<>();
  private final Map<EntryLocation, Long> entries = new HashMap<>();
  private final SortedSet<Long> touchedInodes = new TreeSet<>();
  private final Set<EntryLocation> touchedEntries = new HashSet<>();
  private final AtomicInteger scannedEntries = new AtomicInteger();
  private long nextInode = FileId.ROOT_INODE + 1;

  private record Node(int mode, String content) {}

  InMemorySnapshot() {
    this(1);
    inodes.put(FileId.ROOT_INODE, new Node(0040755, ""));
  }

  private InMemorySnapshot(int number) {
    this.number = number;
  }

  /** Returns a later snapshot with the same files. */
  InMemorySnapshot next() {
    InMemorySnapshot next = new InMemorySnapshot(number + 1);
    next.inodes.putAll(inodes);
    next.entries.putAll(entries);
    next.nextInode = nextInode;
    return next;
  }

  int scannedEntries() {
    return scannedEntries.get();
  }

  InMemorySnapshot mkdir(String path) {
    return create(path, new Node(0040755, ""));
  }

  InMemorySnapshot create(String path, String content) {
    return create(path, new Node(0100644, content));
  }

  private InMemorySnapshot create(String path, Node node) {
    inodes.put(nextInode, node);
    return put(locate(path), nextInode++);
  }

  /** Leaves the times unchanged. */
  InMemorySnapshot write(String path, String content) {
    return edit(path, node -> new Node(node.mode(), content));
  }

  InMemorySnapshot chmod(String path, int permissions) {
    return edit(
        path, node -> new Node((node.mode() & FileType.MASK) | permissions, node.content()));
  }

  private InMemorySnapshot edit(String path, UnaryOperator<Node> change) {
    touchedInodes.add(inodeOf(path));
    inodes.computeIfPresent(inodeOf(path), (_, node) -> change.apply(node));
    return this;
  }

  InMemorySnapshot link(String existing, String path) {
    return put(locate(path), inodeOf(existing));
  }

  InMemorySnapshot rename(String from, String to) {
    return link(from, to).remove(from);
  }

  InMemorySnapshot remove(String path) {
    EntryLocation name = locate(path);
    long inode = inodeOf(path);
    entries.remove(name);
    touchedEntries.add(name);
    touchedInodes.add(inode);
    if (!entries.containsValue(inode)) {
      inodes.remove(inode);
    }
    return this;
  }

  private InMemorySnapshot put(EntryLocation name, long inode) {
    entries.put(name, inode);
    touchedEntries.add(name);
    touchedInodes.add(inode);
    touchedInodes.add(name.directory());
    return this;
  }

  private EntryLocation locate(String path) {
    int slash = path.lastIndexOf('/');
    return new EntryLocation(inodeOf(path.substring(0, slash)), Name.of(path.substring(slash + 1)));
  }

  private long inodeOf(String path) {
    return path.length() <= 1
        ? FileId.ROOT_INODE
        : Objects.requireNonNull(entries.get(locate(path)));
  }

  @Override
  public SnapshotInfo info() {
    return new SnapshotInfo(
        number, "s" + number, FileTime.EPOCH, SnapshotInfo.Origin.MANUAL, List.of());
  }

  @Override
  public Iterator<SnapshotInodeChange> inodes(int since, long fromInode) {
    return (since == 0 ? inodes.keySet() : touchedInodes)
        .stream()
            .filter(inode -> inode >= fromInode)
            .map(inode -> new SnapshotInodeChange(inode, inode(inode), false))
            .iterator();
  }

  @Override
  public Iterator<SnapshotEntryChange> entries(int since, long fromDirectory) {
    Iterator<SnapshotEntryChange> sorted =
        (since == 0 ? entries.keySet() : touchedEntries)
            .stream()
                .filter(name -> name.directory() >= fromDirectory)
                .map(
                    name ->
                        new SnapshotEntryChange(
                            name.directory(),
                            DirectoryCookies.first(name.name()),
                            Optional.ofNullable(entries.get(name))
                                .map(inode -> new SnapshotEntryChange.Link(name.name(), inode))))
                .sorted(
                    Comparator.comparingLong(SnapshotEntryChange::directory)
                        .thenComparingLong(SnapshotEntryChange::cookie))
                .iterator();
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return sorted.hasNext();
      }

      @Override
      public SnapshotEntryChange next() {
        scannedEntries.incrementAndGet();
        return sorted.next();
      }
    };
  }

  @Override
  public Optional<SnapshotInode> inode(long inode) {
    List<EntryLocation> names =
        entries.entrySet().stream()
            .filter(e -> e.getValue() == inode)
            .map(Map.Entry::getKey)
            .toList();
    return Optional.ofNullable(inodes.get(inode))
        .map(
            node ->
                new SnapshotInode(
                    new AttributesAndLayout(
                        new Attributes(
                            inode,
                            node.mode(),
                            names.size(),
                            0,
                            0,
                            0,
                            node.content().length(),
                            0,
                            FileTime.ofNanos(number),
                            FileTime.EPOCH,
                            FileTime.ofNanos(number)),
                        Optional.empty(),
                        Optional.empty()),
                    names.size() == 1 ? names.getFirst().directory() : 0,
                    Optional.empty(),
                    List.of()));
  }

  @Override
  public Iterator<Long> objects(SnapshotInode file, int since) {
    return List.of(0L).iterator();
  }

  @Override
  public CompletionStage<Result<Integer>> read(
      SnapshotInode file, long offset, MemorySegment destination) {
    byte[] bytes =
        Objects.requireNonNull(inodes.get(file.attributes().inode()))
            .content()
            .getBytes(StandardCharsets.UTF_8);
    destination.copyFrom(MemorySegment.ofArray(bytes));
    return CompletableFuture.completedFuture(Result.ok(bytes.length));
  }

  @Override
  public List<CompletionStage<Result<byte[]>>> readSmallFiles(List<SnapshotInode> files) {
    throw new UnsupportedOperationException();
  }
}
