package io.troupe.gateway.history;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.id.FileId;
import io.troupe.actors.volume.SnapshotEntryChange;
import io.troupe.actors.volume.SnapshotInode;
import io.troupe.gateway.snapshot.SnapshotReader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Finds the paths of inodes in a snapshot, by reading only the directories above them where
 * possible.
 */
public final class SnapshotPathResolver {
  private final SnapshotReader reader;
  private final Map<Long, EntryLocation> directories = new HashMap<>();

  /** An inode whose names are wanted. Its parent is 0 if that is unknown. */
  record Wanted(long inode, long parent, int names) {
    static Wanted of(SnapshotInode inode) {
      Attributes a = inode.attributes();
      return new Wanted(a.inode(), inode.parent(), a.isDirectory() ? 1 : a.nlink());
    }
  }

  SnapshotPathResolver(SnapshotReader reader) {
    this.reader = reader;
  }

  /**
   * Returns all paths of the inodes, sorted. {@link FileNameTextEncoding} has decoded the names.
   */
  public static List<String> pathsOf(SnapshotReader reader, Collection<Long> inodes) {
    if (inodes.isEmpty()) {
      return List.of();
    }
    SnapshotPathResolver resolver = new SnapshotPathResolver(reader);
    List<Wanted> wanted =
        BlockingCalls.mapConcurrently(inodes.stream(), reader::inode)
            .flatMap(Optional::stream)
            .map(Wanted::of)
            .toList();
    List<EntryLocation> names =
        resolver.namesOf(wanted).values().stream().flatMap(List::stream).toList();
    resolver.resolve(names.stream());
    return names.stream().map(resolver::pathOf).sorted().toList();
  }

  /**
   * Returns all names of the inodes. Those without a known parent share one scan of all entries.
   */
  Map<Long, List<EntryLocation>> namesOf(List<Wanted> inodes) {
    Map<Long, Set<Long>> byParent = new TreeMap<>();
    inodes.stream()
        .filter(w -> w.parent() != 0)
        .forEach(w -> byParent.computeIfAbsent(w.parent(), _ -> new HashSet<>()).add(w.inode()));
    Map<Long, List<EntryLocation>> found = new HashMap<>();
    SnapshotDirectoryCursor cursor = new SnapshotDirectoryCursor(reader);
    byParent.forEach(
        (parent, children) -> {
          cursor.open(parent);
          while (!children.isEmpty()) {
            Optional<SnapshotEntryChange> entry = cursor.next();
            if (entry.isEmpty()) {
              break;
            }
            entry
                .get()
                .value()
                .filter(link -> children.remove(link.inode()))
                .ifPresent(
                    link ->
                        found.put(link.inode(), List.of(new EntryLocation(parent, link.name()))));
          }
        });
    Map<Long, Integer> missing = new HashMap<>();
    inodes.stream()
        .filter(w -> w.names() > 1 || !found.containsKey(w.inode()))
        .forEach(w -> missing.put(w.inode(), w.names()));
    if (!missing.isEmpty()) {
      found.putAll(scanAll(missing));
    }
    return found;
  }

  private Map<Long, List<EntryLocation>> scanAll(Map<Long, Integer> missingNames) {
    Map<Long, List<EntryLocation>> found = new HashMap<>();
    Iterator<SnapshotEntryChange> all = reader.entries(0, 0);
    while (!missingNames.isEmpty() && all.hasNext()) {
      SnapshotEntryChange entry = all.next();
      SnapshotEntryChange.Link link = entry.value().orElseThrow();
      if (missingNames.containsKey(link.inode())) {
        found
            .computeIfAbsent(link.inode(), _ -> new ArrayList<>())
            .add(new EntryLocation(entry.directory(), link.name()));
        missingNames.merge(link.inode(), -1, Integer::sum);
        missingNames.remove(link.inode(), 0);
      }
    }
    return found;
  }

  /** Prepares {@link #pathOf} for these entries, with one pass for each level of the tree. */
  void resolve(Stream<EntryLocation> entries) {
    List<Long> level = unresolvedParents(entries);
    while (!level.isEmpty()) {
      List<Wanted> wanted =
          BlockingCalls.mapConcurrently(level.stream(), reader::inode)
              .flatMap(Optional::stream)
              .map(Wanted::of)
              .toList();
      Map<Long, List<EntryLocation>> names = namesOf(wanted);
      names.forEach((directory, its) -> directories.put(directory, its.getFirst()));
      level = unresolvedParents(names.values().stream().map(List::getFirst));
    }
  }

  private List<Long> unresolvedParents(Stream<EntryLocation> entries) {
    return entries
        .map(EntryLocation::directory)
        .distinct()
        .filter(d -> d != FileId.ROOT_INODE && !directories.containsKey(d))
        .toList();
  }

  String pathOf(EntryLocation entry) {
    Deque<String> names = new ArrayDeque<>();
    for (EntryLocation at = entry; ; ) {
      names.push(FileNameTextEncoding.decode(at.name().bytes()));
      if (at.directory() == FileId.ROOT_INODE) {
        return "/" + String.join("/", names);
      }
      EntryLocation above = directories.get(at.directory());
      if (above == null || names.size() > directories.size()) {
        throw new FsException(
            Errno.EIO,
            "directory "
                + at.directory()
                + " has no path in snapshot "
                + FileNameTextEncoding.escape(reader.info().name()));
      }
      at = above;
    }
  }
}
