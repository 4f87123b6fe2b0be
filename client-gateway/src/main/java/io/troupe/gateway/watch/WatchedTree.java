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

/** The names below a directory, as they were behind the last notice that was told. No I/O. */
final class WatchedTree {
  /** Some 250 MB. */
  static final int MOST = 1_000_000;

  private record Place(long directory, Name name) {}

  private final long root;
  private final Map<Long, Map<Name, Long>> directories = new HashMap<>();

  /** A directory has two while it moves. */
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

  /** It is empty until names are {@linkplain #set set}. */
  void addDirectory(long inode) {
    directories.putIfAbsent(inode, new HashMap<>());
  }

  /**
   * A name of a directory that it has leads there.
   *
   * @param inode 0 for nowhere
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

  /** With its last place goes all that is below it. */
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

  /** Of a name in a directory that it has. */
  String path(long directory, Name name) {
    Deque<String> parts = new ArrayDeque<>(List.of(NameText.decode(name.bytes())));
    Set<Long> passed = new HashSet<>(); // moves between partitions may be told out of order
    for (long at = directory; at != root && passed.add(at); ) {
      Place place = Objects.requireNonNull(places.get(at)).getLast();
      parts.push(NameText.decode(place.name().bytes()));
      at = place.directory();
    }
    return String.join("/", parts);
  }

  /** All that an inode has. */
  List<String> paths(long inode) {
    return inode == root
        ? List.of("")
        : places.getOrDefault(inode, List.of()).stream()
            .map(p -> path(p.directory(), p.name()))
            .toList();
  }
}
