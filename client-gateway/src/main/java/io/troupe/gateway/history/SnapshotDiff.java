package io.troupe.gateway.history;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * Lists the paths that differ between two snapshots of a volume.
 *
 * <p>The diff sorts the changes three times: by inode to find renames, by name to find replaced
 * files, and by path for the result. The sorts spill to temporary files, so memory does not grow
 * with the number of changes. Time also grows with the size of the directories that contain them,
 * but not with the size of the volume. One exception: finding the names of modified files with
 * several hard links takes a scan of all directory entries.
 *
 * {@snippet :
 * VolumeSnapshots snapshots = volume.snapshots();
 * SnapshotDiff.between(snapshots.reader(monday), snapshots.reader(friday), _ -> {}, System.out::println);
 * }
 */
public final class SnapshotDiff {
  /** The changes that each step holds in memory, at a few hundred bytes each. */
  private static final int BATCH_CHANGES = 32_768;

  private static final ExternalSorter.Codec<PathChange> PATH_CODEC =
      new ExternalSorter.Codec<>() {
        @Override
        public void write(PathChange change, DataOutput out) throws IOException {
          out.writeUTF(change.kind().name());
          out.writeInt(change.type().bits());
          for (String path : List.of(change.path(), change.oldPath().orElse(""))) {
            byte[] bytes = FileNameTextEncoding.encode(path);
            out.writeInt(bytes.length);
            out.write(bytes);
          }
        }

        @Override
        public PathChange read(DataInput in) throws IOException {
          return new PathChange(
              PathChange.Kind.valueOf(in.readUTF()),
              FileType.ofMode(in.readInt()),
              readPath(in),
              Optional.of(readPath(in)).filter(path -> !path.isEmpty()));
        }

        private String readPath(DataInput in) throws IOException {
          byte[] bytes = new byte[in.readInt()];
          in.readFully(bytes);
          return FileNameTextEncoding.decode(bytes);
        }
      };

  private final SnapshotReader from;
  private final SnapshotReader to;
  private final boolean isForward;
  private final SnapshotReader older;
  private final SnapshotReader newer;
  private final LongConsumer progress;
  private final int batchChanges;
  private final ExternalSorter<InodeEvent> byInode;
  private final ExternalSorter<InodeEvent> byName;
  private final ExternalSorter<PathChange> byPath;
  private final List<ModifiedInode> modified = new ArrayList<>();
  private final List<EntryChange> unresolved = new ArrayList<>();
  private long modifiedNames;
  private long examined;

  /**
   * A modified inode whose names are not known yet.
   *
   * @param oldNames the former name of each renamed one
   */
  private record ModifiedInode(
      InodeEvent event, Set<EntryLocation> added, Map<EntryLocation, EntryLocation> oldNames) {}

  /** A change whose paths are not known yet. */
  private record EntryChange(
      PathChange.Kind kind,
      FileType type,
      Optional<EntryLocation> before,
      Optional<EntryLocation> after) {
    EntryChange reversed() {
      PathChange.Kind opposite =
          switch (kind) {
            case ADDED -> PathChange.Kind.REMOVED;
            case REMOVED -> PathChange.Kind.ADDED;
            case RENAMED, MODIFIED -> kind;
          };
      return new EntryChange(opposite, type, after, before);
    }
  }

  private SnapshotDiff(
      SnapshotReader from, SnapshotReader to, LongConsumer progress, int batchChanges) {
    this.from = from;
    this.to = to;
    this.isForward = from.info().number() < to.info().number();
    this.older = isForward ? from : to;
    this.newer = isForward ? to : from;
    this.progress = progress;
    this.batchChanges = batchChanges;
    this.byInode = new ExternalSorter<>(InodeEvent.BY_INODE, InodeEvent.CODEC, batchChanges);
    this.byName = new ExternalSorter<>(InodeEvent.BY_NAME, InodeEvent.CODEC, batchChanges);
    this.byPath =
        new ExternalSorter<>(
            Comparator.comparing(PathChange::path).thenComparing(PathChange::kind),
            PATH_CODEC,
            batchChanges);
  }

  /**
   * Reports the changes that lead from one snapshot to the other, ordered by path. Either snapshot
   * may be the older one. Blocks.
   *
   * @param progress receives the number of records examined so far
   * @throws FsException ESTALE if a snapshot is removed meanwhile
   */
  public static void between(
      SnapshotReader from, SnapshotReader to, LongConsumer progress, Consumer<PathChange> changes) {
    between(from, to, progress, changes, BATCH_CHANGES);
  }

  static void between(
      SnapshotReader from,
      SnapshotReader to,
      LongConsumer progress,
      Consumer<PathChange> changes,
      int batchChanges) {
    if (from.info().number() != to.info().number()) {
      new SnapshotDiff(from, to, progress, batchChanges).run(changes);
    }
  }

  private void run(Consumer<PathChange> changes) {
    try (byInode;
        byName;
        byPath) {
      compareInodes();
      compareEntries();
      forEachGroup(byInode.sorted(), InodeEvent::inode, this::classifyInode);
      reportModified();
      forEachGroup(byName.sorted(), InodeEvent::name, this::classifyName);
      resolvePaths();
      byPath.sorted().forEachRemaining(changes);
    }
  }

  private void compareInodes() {
    InodeComparator comparator = new InodeComparator(older, newer);
    BlockingCalls.mapConcurrently(
            BlockingCalls.stream(newer.inodes(older.info().number(), 0)),
            change -> {
              Optional<SnapshotInode> before = older.inode(change.inode());
              Optional<SnapshotInode> after =
                  change.omitsXattrs() ? newer.inode(change.inode()) : change.value();
              boolean isModified =
                  before.isPresent()
                      && after.isPresent()
                      && comparator.differs(before.get(), after.get());
              return after.or(() -> before).map(inode -> InodeEvent.of(inode, isModified));
            })
        .forEachOrdered(
            event -> {
              progress.accept(++examined);
              event.ifPresent(byInode::add);
            });
  }

  private void compareEntries() {
    SnapshotDirectoryCursor cursor = new SnapshotDirectoryCursor(older);
    long open = 0;
    for (Iterator<SnapshotEntryChange> scan = newer.entries(older.info().number(), 0);
        scan.hasNext(); ) {
      SnapshotEntryChange change = scan.next();
      long directory = change.directory();
      if (directory != open) {
        cursor.open(directory);
        open = directory;
      }
      cursor
          .at(change.cookie())
          .ifPresent(
              link -> byInode.add(InodeEvent.of(InodeEvent.Kind.NAME_REMOVED, directory, link)));
      change
          .value()
          .ifPresent(
              link -> byInode.add(InodeEvent.of(InodeEvent.Kind.NAME_ADDED, directory, link)));
      progress.accept(++examined);
    }
  }

  private static void forEachGroup(
      Iterator<InodeEvent> sorted,
      Function<InodeEvent, ?> key,
      Consumer<List<InodeEvent>> visitor) {
    List<InodeEvent> group = new ArrayList<>();
    while (sorted.hasNext()) {
      InodeEvent next = sorted.next();
      if (!group.isEmpty() && !key.apply(group.getFirst()).equals(key.apply(next))) {
        visitor.accept(group);
        group = new ArrayList<>();
      }
      group.add(next);
    }
    if (!group.isEmpty()) {
      visitor.accept(group);
    }
  }

  /** Pairs the removed and the added names of one inode, and passes the others on. */
  private void classifyInode(List<InodeEvent> events) {
    SequencedMap<EntryLocation, InodeEvent> removed = new LinkedHashMap<>();
    SequencedMap<EntryLocation, InodeEvent> added = new LinkedHashMap<>();
    Optional<InodeEvent> scanned = Optional.empty();
    for (InodeEvent event : events) {
      switch (event.kind()) {
        case SEEN, MODIFIED -> scanned = Optional.of(event);
        case NAME_REMOVED -> removed.put(event.name(), event);
        case NAME_ADDED -> added.put(event.name(), event);
      }
    }
    // The scan may report an entry that was changed and changed back.
    added.keySet().removeIf(name -> removed.remove(name) != null);
    FileType type =
        scanned.map(InodeEvent::type).orElseGet(() -> typeOf(events.getFirst().inode()));
    Map<EntryLocation, EntryLocation> oldNames = new HashMap<>();
    while (!removed.isEmpty() && !added.isEmpty()) {
      EntryLocation before = removed.pollFirstEntry().getKey();
      EntryLocation after = added.pollFirstEntry().getKey();
      oldNames.put(after, before);
      report(
          new EntryChange(PathChange.Kind.RENAMED, type, Optional.of(before), Optional.of(after)));
    }
    removed.values().forEach(event -> byName.add(event.with(type)));
    added.values().forEach(event -> byName.add(event.with(type)));
    if (scanned.filter(event -> event.kind() == InodeEvent.Kind.MODIFIED).isPresent()) {
      addModified(
          new ModifiedInode(scanned.get(), Set.copyOf(added.keySet()), Map.copyOf(oldNames)));
    }
  }

  private void addModified(ModifiedInode inode) {
    if (inode.event().inode() == FileId.ROOT_INODE) {
      report(
          new EntryChange(
              PathChange.Kind.MODIFIED, FileType.DIRECTORY, Optional.empty(), Optional.empty()));
      return;
    }
    modified.add(inode);
    modifiedNames += inode.event().names();
    if (modifiedNames >= batchChanges) {
      reportModified();
    }
  }

  /** Reports a change for each name of the modified inodes, except for names that were added. */
  private void reportModified() {
    Map<Long, List<EntryLocation>> names =
        new SnapshotPathResolver(newer)
            .namesOf(
                modified.stream()
                    .map(ModifiedInode::event)
                    .map(
                        e ->
                            new SnapshotPathResolver.Wanted(
                                e.inode(), e.name().directory(), e.names()))
                    .toList());
    for (ModifiedInode inode : modified) {
      for (EntryLocation name : names.getOrDefault(inode.event().inode(), List.of())) {
        if (!inode.added().contains(name)) {
          report(
              new EntryChange(
                  PathChange.Kind.MODIFIED,
                  inode.event().type(),
                  Optional.of(inode.oldNames().getOrDefault(name, name)),
                  Optional.of(name)));
        }
      }
    }
    modified.clear();
    modifiedNames = 0;
  }

  /** Reports the removal and the addition of one name, of which either may be missing. */
  private void classifyName(List<InodeEvent> events) {
    Optional<EntryLocation> name = Optional.of(events.getFirst().name());
    FileType type = events.getFirst().type();
    if (events.size() == 2 && type != FileType.DIRECTORY && type == events.getLast().type()) {
      report(new EntryChange(PathChange.Kind.MODIFIED, type, name, name));
      return;
    }
    for (InodeEvent event : events) {
      report(
          event.kind() == InodeEvent.Kind.NAME_ADDED
              ? new EntryChange(PathChange.Kind.ADDED, event.type(), Optional.empty(), name)
              : new EntryChange(PathChange.Kind.REMOVED, event.type(), name, Optional.empty()));
    }
  }

  private FileType typeOf(long inode) {
    return newer
        .inode(inode)
        .or(() -> older.inode(inode))
        .orElseThrow(
            () ->
                new FsException(
                    Errno.EIO, "a snapshot has a name for inode " + inode + ", but not the inode"))
        .attributes()
        .type();
  }

  private void report(EntryChange change) {
    unresolved.add(isForward ? change : change.reversed());
    if (unresolved.size() >= batchChanges) {
      resolvePaths();
    }
  }

  private void resolvePaths() {
    SnapshotPathResolver oldPaths = new SnapshotPathResolver(from);
    SnapshotPathResolver newPaths = new SnapshotPathResolver(to);
    oldPaths.resolve(
        unresolved.stream()
            .filter(c -> c.kind() != PathChange.Kind.MODIFIED)
            .flatMap(c -> c.before().stream()));
    newPaths.resolve(unresolved.stream().flatMap(c -> c.after().stream()));
    for (EntryChange c : unresolved) {
      byPath.add(
          new PathChange(
              c.kind(),
              c.type(),
              c.after()
                  .map(newPaths::pathOf)
                  .or(() -> c.before().map(oldPaths::pathOf))
                  .orElse("/"),
              c.before().filter(_ -> c.kind() == PathChange.Kind.RENAMED).map(oldPaths::pathOf)));
    }
    unresolved.clear();
  }
}
