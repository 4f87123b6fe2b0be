package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The block maps of one file's objects that are in memory, and the blocks that they have replaced.
 * The newest state of an object is the first that is found of: changed since the last sync, in the
 * commit under way, in the store's cache of unchanged ones, in the index. A map in the commit under
 * way is not in the index yet and must not be forgotten: the cache, which may forget any, has
 * neither those nor the changed ones. For one thread at a time.
 */
final class ObjectMaps {
  /** Looks an object up in the index; a new map where there is none. */
  interface Loader {
    BlockMap load(long object) throws StoreFailure;
  }

  private final FileId file;
  private final BlockMapCache clean;
  private final Loader index;
  private final Map<Long, BlockMap> dirty = new HashMap<>();
  private Map<Long, BlockMap> committing = Map.of();

  /** Blocks that the index still refers to, and no map does: free with the next commit. */
  private Runs replaced = new Runs();

  private Runs freed = new Runs();

  /** The segments of the last commit, until it has succeeded. */
  private Set<Integer> unforced = Set.of();

  /** Inline blocks that the next commit writes because their objects have changed. */
  private int inlineBlocks;

  private boolean wasRefused;

  ObjectMaps(FileId file, BlockMapCache clean, Loader index) {
    this.file = file;
    this.clean = clean;
    this.index = index;
  }

  /** The object's map; an empty one where there is no object. */
  BlockMap get(long object) throws StoreFailure {
    BlockMap known = inMemory(object);
    if (known == null) {
      known = index.load(object);
      if (!known.isOverAnother()) { // it is not what the index has
        clean.put(file, object, known);
      }
    }
    return known;
  }

  /** The same, not to be changed, and without pushing another one out of memory. */
  BlockMap peek(long object) throws StoreFailure {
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

  /** Says that the map that {@link #get} gave was changed. */
  void changed(long object, BlockMap map) {
    if (dirty.put(object, map) == null) {
      clean.remove(file, object);
      replaced.addAll(map.takeCutOff());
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

  /** A block that the index knows is no part of its object any more. */
  void replaced(long location) {
    replaced.add(location, 1);
  }

  boolean hasReplaced() {
    return !replaced.isEmpty();
  }

  /** A copy of what the next commit frees. */
  Runs replacedBlocks() {
    return new Runs().addAll(replaced);
  }

  Map<Long, BlockMap> dirty() {
    return Collections.unmodifiableMap(dirty);
  }

  /** The objects of a range that the index may not know as they are. */
  Map<Long, BlockMap> unsaved(long first, long last) {
    Map<Long, BlockMap> found = new HashMap<>(committing);
    found.putAll(dirty);
    found.keySet().removeIf(object -> object < first || object > last);
    return found;
  }

  /** What was changed goes into a commit; it is found here until that is done. */
  Map<Long, BlockMap> beginCommit() {
    if (!committing.isEmpty()) {
      throw new IllegalStateException("a commit is under way");
    }
    committing = Map.copyOf(dirty);
    Set<Integer> segments = new HashSet<>();
    committing.values().forEach(map -> map.segmentsToForce(unforced, segments));
    unforced = segments;
    inlineBlocks = 0;
    dirty.clear();
    freed = replaced;
    replaced = new Runs();
    return committing;
  }

  /** The index has it; returns the blocks that it does not refer to any more. */
  Runs committed() {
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
    Runs free = freed;
    freed = new Runs();
    return free;
  }

  /** The index does not have it: it is as if it had never been begun. */
  void notCommitted() {
    committing.forEach(dirty::putIfAbsent);
    wasRefused |= !committing.isEmpty();
    inlineBlocks = 0;
    dirty.values().forEach(this::countInline);
    committing = Map.of();
    replaced.addAll(freed);
    freed = new Runs();
  }

  /** The index has everything, and other things than are known here. */
  void forget() {
    if (!committing.isEmpty()) {
      throw new IllegalStateException("a commit is under way");
    }
    dirty.clear();
    unforced = Set.of();
    inlineBlocks = 0;
    wasRefused = false;
    replaced = new Runs();
    clean.drop(file);
  }

  /** Nobody knows what the index has: nothing of this may be found later. */
  void abandon() {
    clean.drop(file);
  }
}
