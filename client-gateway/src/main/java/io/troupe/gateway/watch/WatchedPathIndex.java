package io.troupe.gateway.watch;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.FileNameTextEncoding;
import io.troupe.actors.fs.Name;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** The names below a watched directory, as of the last delivered notice. No I/O. */
final class WatchedPathIndex {
  /** About 250 MB of memory. */
  static final int MAX_FILES = 1_000_000;

  private record ParentLink(long directory, Name name) {}

  private final long root;
  private final Map<Long, Map<Name, Long>> directories = new HashMap<>();

  /** The names of each inode. A directory has two while it is being moved. */
  private final Map<Long, List<ParentLink>> links = new HashMap<>();

  WatchedPathIndex(long root) {
    this.root = root;
  }

  static void checkLimit(int files) {
    if (files >= MAX_FILES) {
      throw new FsException(
          Errno.E2BIG,
          "more than "
              + MAX_FILES
              + " files cannot be watched at once; watch a subdirectory instead");
    }
  }

  boolean hasDirectory(long inode) {
    return directories.containsKey(inode);
  }

  boolean has(long inode) {
    return inode == root || links.containsKey(inode);
  }

  /** Adds a directory, which is empty until names are {@linkplain #set set}. */
  void addDirectory(long inode) {
    directories.putIfAbsent(inode, new HashMap<>());
  }

  /**
   * Sets an entry of a known directory.
   *
   * @param inode the entry's inode, or 0 to remove it
   */
  void set(long directory, Name name, long inode) {
    Map<Name, Long> names = Objects.requireNonNull(directories.get(directory));
    Long before = inode == 0 ? names.remove(name) : names.put(name, inode);
    if (inode != 0) {
      checkLimit(links.size());
      links.computeIfAbsent(inode, i -> new ArrayList<>(1)).add(new ParentLink(directory, name));
    }
    if (before != null) {
      unlink(before, new ParentLink(directory, name));
    }
  }

  /** Removes a link, and with the last link the inode's whole subtree. */
  private void unlink(long inode, ParentLink link) {
    Deque<Map.Entry<Long, ParentLink>> leaving = new ArrayDeque<>(List.of(Map.entry(inode, link)));
    while (!leaving.isEmpty()) {
      Map.Entry<Long, ParentLink> next = leaving.pop();
      long id = next.getKey();
      if (links.computeIfPresent(
                  id, (i, all) -> all.remove(next.getValue()) && all.isEmpty() ? null : all)
              == null
          && id != root) {
        Optional.ofNullable(directories.remove(id))
            .ifPresent(
                names ->
                    names.forEach(
                        (name, below) -> leaving.push(Map.entry(below, new ParentLink(id, name)))));
      }
    }
  }

  /** Returns the path of a name in a known directory. */
  String path(long directory, Name name) {
    Deque<String> parts = new ArrayDeque<>(List.of(FileNameTextEncoding.decode(name.bytes())));
    Set<Long> visited = new HashSet<>(); // moves between partitions may arrive out of order
    for (long at = directory; at != root && visited.add(at); ) {
      ParentLink link = Objects.requireNonNull(links.get(at)).getLast();
      parts.push(FileNameTextEncoding.decode(link.name().bytes()));
      at = link.directory();
    }
    return String.join("/", parts);
  }

  /** Returns all paths of an inode. */
  List<String> paths(long inode) {
    return inode == root
        ? List.of("")
        : links.getOrDefault(inode, List.of()).stream()
            .map(p -> path(p.directory(), p.name()))
            .toList();
  }
}
