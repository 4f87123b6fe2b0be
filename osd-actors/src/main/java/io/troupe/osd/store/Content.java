package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.ReplicaExtents;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Reads and lists a file's data on this OSD, synced or not. Only for the thread of the file's
 * owner; see {@link FileObjects}.
 */
public final class Content {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  /** A reply may exceed this by the extents of one object. */
  private static final int EXTENTS_AT_ONCE = 4096;

  private final FileObjects objects;
  private final ObjectStore store;
  private final FileId file;
  private final ObjectMaps maps;

  Content(FileObjects objects, ObjectStore store, FileId file, ObjectMaps maps) {
    this.objects = objects;
    this.store = store;
    this.file = file;
    this.maps = maps;
  }

  // ---- bytes

  /**
   * Looks a range up.
   *
   * @throws StoreFailure EIO if the index cannot be read, or has lost the object
   */
  public Extract locate(long object, int offset, int length) throws StoreFailure {
    return new Extract(objects, object, offset, length, maps.get(object));
  }

  /**
   * Returns the end of an object's non-zero data.
   *
   * @param from the lowest result of interest; data before it need not be read
   * @throws StoreFailure EBUSY if the end cannot be determined now
   */
  public int endOf(long object, int from) throws StoreFailure {
    BlockMap map = maps.get(object);
    int last = map.blocks() - 1;
    while (last >= 0 && map.isHole(last)) {
      last--;
    }
    if ((last + 1) * BLOCK <= from) {
      return from;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment block = arena.allocate(BLOCK);
      objects.blocks().read(object, map, last, 1, block);
      int n = BLOCK;
      while (n > 0 && block.get(ValueLayout.JAVA_BYTE, n - 1) == 0) {
        n--;
      }
      return Math.max(from, last * BLOCK + n);
    } catch (StoreFailure e) {
      if (!e.isDamage()) {
        throw e;
      }
      return Math.max(from, last * BLOCK + 1); // a write to the block will report the damage
    }
  }

  /** Whether a range has anything but holes and zeros. Unreadable blocks count as data. */
  public boolean isThere(long object, int from, int length) throws StoreFailure {
    BlockMap map = maps.get(object);
    int end = from + length;
    for (int b = from / BLOCK; b * BLOCK < end; b++) {
      int first = Math.max(from, b * BLOCK);
      int last = Math.min(end, (b + 1) * BLOCK);
      if (!map.isHole(b) && (last - first == BLOCK || !isZero(object, map, b, first, last))) {
        return true;
      }
    }
    return false;
  }

  private boolean isZero(long object, BlockMap map, int block, int from, int end)
      throws StoreFailure {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment bytes = arena.allocate(BLOCK);
      objects.blocks().read(object, map, block, 1, bytes);
      MemorySegment part = bytes.asSlice(from - block * BLOCK, end - from);
      return part.mismatch(arena.allocate(end - from)) < 0;
    } catch (StoreFailure e) {
      if (!e.isDamage()) {
        throw e;
      }
      return false;
    }
  }

  // ---- listing objects

  /**
   * A page of objects that have data.
   *
   * @param next the start of the next page, or {@link Long#MAX_VALUE} at the end
   */
  public record Listed(List<Long> objects, long next) {}

  /**
   * Lists objects from the given one on, for a few milliseconds.
   *
   * @throws StoreFailure EIO if the index cannot be read, or may have lost objects
   */
  public Listed list(long first) throws StoreFailure {
    requireNoDoubt(first);
    if (objects.record().mayMissTruncates()) { // the migration's target would trust the data
      throw new StoreFailure(
          Errno.EIO, "truncates of file " + file + " may be lost; it can be copied to a new one");
    }
    Part part = objectsFrom(first);
    return new Listed(List.copyOf(part.objects().keySet()), part.next());
  }

  /** No object has this number or a higher one. */
  public long objectLimit() throws StoreFailure {
    List<ObjectIndex.Stored> stored = store.index().last(file, 0, Long.MAX_VALUE, 1);
    long last = stored.isEmpty() ? -1 : stored.getFirst().object();
    return maps.unsaved(0, Long.MAX_VALUE).keySet().stream().reduce(last, Math::max) + 1;
  }

  /** Selects these blocks of an object for another OSD, or else all its allocated blocks. */
  public ObjectExport export(long object, Optional<BitSet> only) throws StoreFailure {
    BlockMap map = maps.peek(object);
    map.requireNoDoubt();
    return new ObjectExport(objects.blocks(), object, map, only);
  }

  private List<Extract> parts(long object, BlockMap map) {
    List<Extract> parts = new ArrayList<>();
    for (int b = 0; b < map.blocks(); b++) {
      int from = b;
      while (!map.isHole(b)) {
        b++;
      }
      if (b > from) {
        parts.add(new Extract(objects, object, from * BLOCK, (b - from) * BLOCK, map));
      }
    }
    return parts;
  }

  private void requireNoDoubt(long first) throws StoreFailure {
    Optional<StoreFailure> doubt = store.losses().doubtHoles(file, objects.record(), first);
    if (doubt.isPresent()) {
      throw doubt.get();
    }
  }

  /**
   * A page of block maps, synced or not.
   *
   * @param next the start of the next page, or {@link Long#MAX_VALUE} at the end
   */
  record Part(SortedMap<Long, BlockMap> objects, long next) {}

  /** Loads block maps from the given object on, for a few milliseconds. */
  Part objectsFrom(long first) throws StoreFailure {
    Cuts cuts = objects.record().cuts();
    List<ObjectIndex.Stored> found = store.index().first(file, first, store.objectsAtOnce());
    long next =
        found.size() < store.objectsAtOnce() ? Long.MAX_VALUE : found.getLast().object() + 1;
    SortedMap<Long, BlockMap> there = new TreeMap<>();
    for (ObjectIndex.Stored s : found) {
      if (!cuts.isGone(s.object(), s.map().begunIn())) {
        there.put(s.object(), s.map());
      }
    }
    there.putAll(maps.unsaved(first, next - 1));
    there.values().removeIf(BlockMap::isEmpty);
    return new Part(there, next);
  }

  /**
   * Returns a page of allocated extents, from the given object on.
   *
   * @throws StoreFailure EIO if the index cannot be read, or lost objects could appear as holes
   */
  public ReplicaExtents extentsFrom(long first) throws StoreFailure {
    requireNoDoubt(first);
    List<ReplicaExtents.Extent> extents = new ArrayList<>();
    Part part = objectsFrom(first);
    for (Map.Entry<Long, BlockMap> e : part.objects().entrySet()) {
      if (extents.size() >= EXTENTS_AT_ONCE) {
        return new ReplicaExtents(extents, e.getKey());
      }
      for (Extract p : parts(e.getKey(), e.getValue())) {
        extents.add(new ReplicaExtents.Extent(p.object(), p.offset(), p.length()));
      }
    }
    return new ReplicaExtents(extents, part.next());
  }
}
