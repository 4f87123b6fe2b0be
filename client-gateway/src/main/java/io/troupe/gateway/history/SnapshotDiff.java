package io.troupe.gateway.history;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileType;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;

/**
 * Lists the paths that differ between two snapshots of a volume.
 *
 * <p>Memory grows with the number of changes. Time also grows with the size of the directories that
 * contain them, but not with the size of the volume. One exception: finding the names of a modified
 * file with several hard links takes a scan of all directory entries.
 *
 * {@snippet :
 * VolumeSnapshots snapshots = volume.snapshots();
 * List<PathChange> changes = SnapshotDiff.between(snapshots.reader(monday), snapshots.reader(friday));
 * }
 */
public final class SnapshotDiff {
  private final SnapshotReader older;
  private final SnapshotReader newer;
  private final LongConsumer progress;
  private final Map<Long, FileType> types = new HashMap<>();
  private final Set<Long> createdDirectories = new HashSet<>();
  private final List<SnapshotPathResolver.Wanted> modified = new ArrayList<>();
  private final Map<EntryLocation, Long> removed = new LinkedHashMap<>();
  private final Map<EntryLocation, Long> added = new LinkedHashMap<>();
  private long examined;

  private record ComparedInode(
      Optional<SnapshotInode> before, Optional<SnapshotInode> after, boolean isModified) {}

  /** A change whose paths are not known yet. */
  private record EntryChange(
      PathChange.Kind kind,
      long inode,
      Optional<EntryLocation> before,
      Optional<EntryLocation> after) {
    EntryChange reversed() {
      PathChange.Kind opposite =
          switch (kind) {
            case ADDED -> PathChange.Kind.REMOVED;
            case REMOVED -> PathChange.Kind.ADDED;
            case RENAMED, MODIFIED -> kind;
          };
      return new EntryChange(opposite, inode, after, before);
    }
  }

  private SnapshotDiff(SnapshotReader older, SnapshotReader newer, LongConsumer progress) {
    this.older = older;
    this.newer = newer;
    this.progress = progress;
  }

  /**
   * Returns the changes that lead from one snapshot to the other, ordered by path. Either snapshot
   * may be the older one. Blocks.
   *
   * @throws FsException ESTALE if a snapshot is removed meanwhile
   */
  public static List<PathChange> between(SnapshotReader from, SnapshotReader to) {
    return between(from, to, _ -> {});
  }

  /**
   * Like {@link #between(SnapshotReader, SnapshotReader)}, and reports the number of records
   * examined so far.
   */
  public static List<PathChange> between(
      SnapshotReader from, SnapshotReader to, LongConsumer progress) {
    int order = Integer.compare(from.info().number(), to.info().number());
    if (order == 0) {
      return List.of();
    }
    SnapshotDiff diff =
        order < 0 ? new SnapshotDiff(from, to, progress) : new SnapshotDiff(to, from, progress);
    diff.compareInodes();
    diff.compareEntries();
    List<EntryChange> changes = diff.classify();
    return diff.withPaths(
        order < 0 ? changes : changes.stream().map(EntryChange::reversed).toList(), from, to);
  }

  private void compareInodes() {
    InodeComparator comparator = new InodeComparator(older, newer);
    BlockingCalls.mapConcurrently(
            BlockingCalls.stream(newer.inodes(older.info().number(), 0)),
            change -> {
              Optional<SnapshotInode> before = older.inode(change.inode());
              Optional<SnapshotInode> after =
                  change.omitsXattrs() ? newer.inode(change.inode()) : change.value();
              return new ComparedInode(
                  before,
                  after,
                  before.isPresent()
                      && after.isPresent()
                      && comparator.differs(before.get(), after.get()));
            })
        .forEachOrdered(this::remember);
  }

  private void remember(ComparedInode compared) {
    progress.accept(++examined);
    compared
        .after()
        .or(compared::before)
        .ifPresent(
            inode -> {
              Attributes attributes = inode.attributes();
              types.put(attributes.inode(), attributes.type());
              if (compared.isModified()) {
                modified.add(SnapshotPathResolver.Wanted.of(inode));
              } else if (compared.before().isEmpty() && attributes.isDirectory()) {
                createdDirectories.add(attributes.inode());
              }
            });
  }

  private void compareEntries() {
    SnapshotDirectoryCursor cursor = new SnapshotDirectoryCursor(older);
    long open = 0;
    for (Iterator<SnapshotEntryChange> scan = newer.entries(older.info().number(), 0);
        scan.hasNext(); ) {
      SnapshotEntryChange change = scan.next();
      long directory = change.directory();
      if (!createdDirectories.contains(directory)) {
        if (directory != open) {
          cursor.open(directory);
          open = directory;
        }
        cursor
            .at(change.cookie())
            .ifPresent(
                link -> removed.put(new EntryLocation(directory, link.name()), link.inode()));
      }
      change
          .value()
          .ifPresent(link -> added.put(new EntryLocation(directory, link.name()), link.inode()));
      progress.accept(++examined);
    }
    // The scan may report an entry that was changed and changed back.
    added.entrySet().removeIf(entry -> removed.remove(entry.getKey(), entry.getValue()));
  }

  private List<EntryChange> classify() {
    List<EntryChange> changes = new ArrayList<>(takeRenames());
    changes.addAll(modifications(changes));
    added.forEach(
        (name, inode) -> {
          Long replaced = removed.get(name);
          if (replaced != null
              && typeOf(inode) != FileType.DIRECTORY
              && typeOf(inode) == typeOf(replaced)) {
            removed.remove(name);
            changes.add(
                new EntryChange(
                    PathChange.Kind.MODIFIED, inode, Optional.of(name), Optional.of(name)));
          } else {
            changes.add(
                new EntryChange(PathChange.Kind.ADDED, inode, Optional.empty(), Optional.of(name)));
          }
        });
    removed.forEach(
        (name, inode) ->
            changes.add(
                new EntryChange(
                    PathChange.Kind.REMOVED, inode, Optional.of(name), Optional.empty())));
    return changes;
  }

  /** Returns a change for each name of a modified inode, except for names that were added. */
  private List<EntryChange> modifications(List<EntryChange> renames) {
    List<EntryChange> changes = new ArrayList<>();
    if (modified.removeIf(wanted -> wanted.inode() == FileId.ROOT_INODE)) {
      changes.add(
          new EntryChange(
              PathChange.Kind.MODIFIED, FileId.ROOT_INODE, Optional.empty(), Optional.empty()));
    }
    Map<EntryLocation, EntryLocation> oldNames =
        renames.stream()
            .collect(Collectors.toMap(r -> r.after().orElseThrow(), r -> r.before().orElseThrow()));
    new SnapshotPathResolver(newer)
        .namesOf(modified)
        .forEach(
            (inode, names) ->
                names.stream()
                    .filter(name -> !added.containsKey(name))
                    .forEach(
                        name ->
                            changes.add(
                                new EntryChange(
                                    PathChange.Kind.MODIFIED,
                                    inode,
                                    Optional.of(oldNames.getOrDefault(name, name)),
                                    Optional.of(name)))));
    return changes;
  }

  /** Pairs the removed and the added names of each inode. */
  private List<EntryChange> takeRenames() {
    Map<Long, Deque<EntryLocation>> oldNames = new HashMap<>();
    removed.forEach(
        (name, inode) -> oldNames.computeIfAbsent(inode, _ -> new ArrayDeque<>(1)).add(name));
    List<EntryChange> renames = new ArrayList<>();
    added.forEach(
        (name, inode) ->
            Optional.ofNullable(oldNames.get(inode))
                .map(Deque::poll)
                .ifPresent(
                    oldName ->
                        renames.add(
                            new EntryChange(
                                PathChange.Kind.RENAMED,
                                inode,
                                Optional.of(oldName),
                                Optional.of(name)))));
    for (EntryChange rename : renames) {
      rename.before().ifPresent(removed::remove);
      rename.after().ifPresent(added::remove);
    }
    return renames;
  }

  private FileType typeOf(long inode) {
    return types.computeIfAbsent(
        inode,
        _ ->
            newer
                .inode(inode)
                .or(() -> older.inode(inode))
                .orElseThrow(
                    () ->
                        new FsException(
                            Errno.EIO,
                            "a snapshot has a name for inode " + inode + ", but not the inode"))
                .attributes()
                .type());
  }

  private List<PathChange> withPaths(
      List<EntryChange> changes, SnapshotReader from, SnapshotReader to) {
    SnapshotPathResolver oldPaths = new SnapshotPathResolver(from);
    SnapshotPathResolver newPaths = new SnapshotPathResolver(to);
    oldPaths.resolve(
        changes.stream()
            .filter(c -> c.kind() != PathChange.Kind.MODIFIED)
            .flatMap(c -> c.before().stream()));
    newPaths.resolve(changes.stream().flatMap(c -> c.after().stream()));
    return changes.stream()
        .map(
            c ->
                new PathChange(
                    c.kind(),
                    typeOf(c.inode()),
                    c.after()
                        .map(newPaths::pathOf)
                        .or(() -> c.before().map(oldPaths::pathOf))
                        .orElse("/"),
                    c.before()
                        .filter(_ -> c.kind() == PathChange.Kind.RENAMED)
                        .map(oldPaths::pathOf)))
        .sorted(Comparator.comparing(PathChange::path).thenComparing(PathChange::kind))
        .toList();
  }
}
