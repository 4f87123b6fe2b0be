package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks one file's in-memory block maps, and the blocks that they have replaced. A lookup tries
 * the dirty maps, the commit in flight, the store's cache of clean maps, and then the index. Dirty
 * and committing maps are held here, because the cache may evict any entry. Not thread-safe.
 */
final class DirtyBlockMapTracker {
  /** Loads an object's map from the index, or returns a new map if there is none. */
  interface Loader {
    BlockMap load(long object) throws ObjectStoreException;
  }

  private final FileId file;
  private final BlockMapCache clean;
  private final Loader index;
  private final Map<Long, BlockMap> dirty = new HashMap<>();
  private Map<Long, BlockMap> committing = Map.of();

  /** Blocks that only the index still references. The next commit frees them. */
  private BlockExtentList replaced = new BlockExtentList();

  private BlockExtentList freed = new BlockExtentList();

  /** The segments of the last commit, until it has succeeded. */
  private Set<Integer> unforced = Set.of();

  /** Inline blocks that the next commit writes because their objects have changed. */
  private int inlineBlocks;

  private boolean wasRefused;

  DirtyBlockMapTracker(FileId file, BlockMapCache clean, Loader index) {
    this.file = file;
    this.clean = clean;
    this.index = index;
  }

  /** Returns the object's map, which is empty if the object does not exist. */
  BlockMap get(long object) throws ObjectStoreException {
    BlockMap known = inMemory(object);
    if (known == null) {
      known = index.load(object);
      if (!known.replacesTruncatedObject()) { // a replacement map differs from the index
        clean.put(file, object, known);
      }
    }
    return known;
  }

  /** As {@link #get}, but without caching the map. The caller must not change it. */
  BlockMap peek(long object) throws ObjectStoreException {
    BlockMap known = inMemory(object);
    return known == null ? index.load(object) : known;
  }

  private @Nullable BlockMap inMemory(long object) {
    BlockMap known = dirty.get(object);
    if (known == null) {
      known = committing.get(object);
    }
    return known == null ? clean.get(file, object) : known;
  }

  /** Marks a map from {@link #get} as dirty. */
  void changed(long object, BlockMap map) {
    if (dirty.put(object, map) == null) {
      clean.remove(file, object);
      replaced.addAll(map.takeSupersededBlocks());
      countInline(map);
    }
  }

  private void countInline(BlockMap map) {
    inlineBlocks += map.isStaged() ? 0 : map.inlineBlocks().size();
  }

  long inlineBytes() {
    return (long) inlineBlocks * BlockMap.BLOCK_BYTES;
  }

  /** Whether the changes include those of a refused commit. */
  boolean wasRefused() {
    return wasRefused;
  }

  /** The segments that must be forced before the last commit's maps enter the index. */
  Set<Integer> unforced() {
    return unforced;
  }

  /** Records that an indexed block no longer belongs to its object. */
  void replaced(long location) {
    replaced.add(location, 1);
  }

  boolean hasReplaced() {
    return !replaced.isEmpty();
  }

  /** Returns a copy of the blocks that the next commit frees. */
  BlockExtentList replacedBlocks() {
    return new BlockExtentList().addAll(replaced);
  }

  Map<Long, BlockMap> dirty() {
    return Collections.unmodifiableMap(dirty);
  }

  /** Returns the dirty and committing maps of a range of objects. */
  Map<Long, BlockMap> uncommitted(long first, long last) {
    Map<Long, BlockMap> found = new HashMap<>(committing);
    found.putAll(dirty);
    found.keySet().removeIf(object -> object < first || object > last);
    return found;
  }

  /** Moves the dirty maps into a commit. They remain visible here until it ends. */
  Map<Long, BlockMap> beginCommit() {
    if (!committing.isEmpty()) {
      throw new IllegalStateException("a commit of the file's block maps is still in progress");
    }
    committing = Map.copyOf(dirty);
    Set<Integer> segments = new HashSet<>();
    committing.values().forEach(map -> map.segmentsToForce(unforced, segments));
    unforced = segments;
    inlineBlocks = 0;
    dirty.clear();
    freed = replaced;
    replaced = new BlockExtentList();
    return committing;
  }

  /**
   * Returns the blocks that the committing maps have replaced. The list does not change during the
   * commit.
   */
  BlockExtentList freed() {
    return freed;
  }

  /** Completes the commit, and returns the blocks that the index no longer references. */
  BlockExtentList committed() {
    if (!committing.isEmpty()) {
      unforced = Set.of();
      wasRefused = false;
    }
    committing.forEach(
        (object, map) -> {
          map.committed();
          if (!dirty.containsKey(object)) {
            clean.put(file, object, map);
          }
        });
    committing = Map.of();
    BlockExtentList free = freed;
    freed = new BlockExtentList();
    return free;
  }

  /** Makes the maps of a refused commit dirty again. */
  void notCommitted() {
    committing.forEach(dirty::putIfAbsent);
    wasRefused |= !committing.isEmpty();
    inlineBlocks = 0;
    dirty.values().forEach(this::countInline);
    committing = Map.of();
    replaced.addAll(freed);
    freed = new BlockExtentList();
  }

  /** Drops all in-memory state after a commit has superseded it. */
  void forget() {
    if (!committing.isEmpty()) {
      throw new IllegalStateException("a commit of the file's block maps is still in progress");
    }
    dirty.clear();
    unforced = Set.of();
    inlineBlocks = 0;
    wasRefused = false;
    replaced = new BlockExtentList();
    clean.drop(file);
  }

  /** Drops the cached maps, because the state of the index is unknown. */
  void abandon() {
    clean.drop(file);
  }
}
