package io.troupe.gateway.watch;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.fs.Name;
import io.troupe.actors.fs.NameText;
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
final class WatchedTree {
  /** About 250 MB of memory. */
  static final int MOST = 1_000_000;

  private record Place(long directory, Name name) {}

  private final long root;
  private final Map<Long, Map<Name, Long>> directories = new HashMap<>();

  /** The names of each inode. A directory has two while it is being moved. */
  private final Map<Long, List<Place>> places = new HashMap<>();

  WatchedTree(long root) {
    this.root = root;
  }

  static void bound(int files) {
    if (files >= MOST) {
      throw new FsException(
          Errno.E2BIG,
          "more than " + MOST + " files cannot be watched at once; watch a directory further down");
    }
  }

  boolean hasDirectory(long inode) {
    return directories.containsKey(inode);
  }

  boolean has(long inode) {
    return inode == root || places.containsKey(inode);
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
      bound(places.size());
      places.computeIfAbsent(inode, i -> new ArrayList<>(1)).add(new Place(directory, name));
    }
    if (before != null) {
      leave(before, new Place(directory, name));
    }
  }

  /** Removes a link, and with the last link the inode's whole subtree. */
  private void leave(long inode, Place place) {
    Deque<Map.Entry<Long, Place>> leaving = new ArrayDeque<>(List.of(Map.entry(inode, place)));
    while (!leaving.isEmpty()) {
      Map.Entry<Long, Place> next = leaving.pop();
      long id = next.getKey();
      if (places.computeIfPresent(
                  id, (i, all) -> all.remove(next.getValue()) && all.isEmpty() ? null : all)
              == null
          && id != root) {
        Optional.ofNullable(directories.remove(id))
            .ifPresent(
                names ->
                    names.forEach(
                        (name, below) -> leaving.push(Map.entry(below, new Place(id, name)))));
      }
    }
  }

  /** Returns the path of a name in a known directory. */
  String path(long directory, Name name) {
    Deque<String> parts = new ArrayDeque<>(List.of(NameText.decode(name.bytes())));
    Set<Long> passed = new HashSet<>(); // moves between partitions may arrive out of order
    for (long at = directory; at != root && passed.add(at); ) {
      Place place = Objects.requireNonNull(places.get(at)).getLast();
      parts.push(NameText.decode(place.name().bytes()));
      at = place.directory();
    }
    return String.join("/", parts);
  }

  /** Returns all paths of an inode. */
  List<String> paths(long inode) {
    return inode == root
        ? List.of("")
        : places.getOrDefault(inode, List.of()).stream()
            .map(p -> path(p.directory(), p.name()))
            .toList();
  }
}
