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
 * owner; see {@link FileDataHandle}.
 */
public final class FileDataReader {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  /** A reply may exceed this by the extents of one object. */
  static final int EXTENTS_PER_REPLY = 4096;

  private final FileDataHandle objects;
  private final ObjectStore store;
  private final FileId file;
  private final DirtyBlockMapTracker maps;

  FileDataReader(
      FileDataHandle objects, ObjectStore store, FileId file, DirtyBlockMapTracker maps) {
    this.objects = objects;
    this.store = store;
    this.file = file;
    this.maps = maps;
  }

  // ---- bytes

  /**
   * Looks a range up.
   *
   * @throws ObjectStoreException EIO if the index cannot be read, or has lost the object
   */
  public ObjectReadPlan locate(long object, int offset, int length) throws ObjectStoreException {
    return new ObjectReadPlan(objects, object, offset, length, maps.get(object), length);
  }

  /**
   * Returns the end of an object's non-zero data.
   *
   * @param from the lowest result of interest; data before it need not be read
   * @throws ObjectStoreException EBUSY if the end cannot be determined now
   */
  public int endOf(long object, int from) throws ObjectStoreException {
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
      byte[] bytes = block.toArray(ValueLayout.JAVA_BYTE);
      return Math.max(from, last * BLOCK + InlineBlockCodec.trimTrailingZeros(bytes, BLOCK).length);
    } catch (ObjectStoreException e) {
      if (!e.isDamage()) {
        throw e;
      }
      return Math.max(from, last * BLOCK + 1); // a write to the block will report the damage
    }
  }

  /** Whether an offset lies inside a block that is a hole, and not at its beginning. */
  public boolean splitsHole(long object, int offset) throws ObjectStoreException {
    return offset % BLOCK != 0 && maps.get(object).isHole(offset / BLOCK);
  }

  /** Whether a range has anything but holes and zeros. Unreadable blocks count as data. */
  public boolean hasData(long object, int from, int length) throws ObjectStoreException {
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
      throws ObjectStoreException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment bytes = arena.allocate(BLOCK);
      objects.blocks().read(object, map, block, 1, bytes);
      MemorySegment part = bytes.asSlice(from - block * BLOCK, end - from);
      return part.mismatch(arena.allocate(end - from)) < 0;
    } catch (ObjectStoreException e) {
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
  public record ObjectPage(List<Long> objects, long next) {}

  /**
   * Lists objects from the given one on, for a few milliseconds.
   *
   * @throws ObjectStoreException EIO if the index cannot be read, or may have lost objects
   */
  public ObjectPage list(long first) throws ObjectStoreException {
    requireNoPossibleLoss(first);
    if (objects.record().mayMissTruncates()) { // the migration's target would trust the data
      throw new ObjectStoreException(
          Errno.EIO,
          "this OSD's record of a truncate of file "
              + file
              + " may be lost; copy the data to a new file");
    }
    BlockMapPage blockMapPage = objectsFrom(first);
    return new ObjectPage(List.copyOf(blockMapPage.objects().keySet()), blockMapPage.next());
  }

  /** No object has this number or a higher one. */
  public long objectLimit() throws ObjectStoreException {
    List<ObjectIndex.IndexedObject> stored = store.index().last(file, 0, Long.MAX_VALUE, 1);
    long last = stored.isEmpty() ? -1 : stored.getFirst().object();
    return maps.uncommitted(0, Long.MAX_VALUE).keySet().stream().reduce(last, Math::max) + 1;
  }

  /** Returns an object, not below the given one, from which on the file has no data. */
  public long unusedFrom(long first) throws ObjectStoreException {
    BlockMapPage page = objectsFrom(first);
    boolean isComplete = page.next() == Long.MAX_VALUE;
    if (isComplete && page.objects().isEmpty()) {
      return first;
    }
    return isComplete ? page.objects().lastKey() + 1 : objectLimit();
  }

  /** Selects these blocks of an object for another OSD, or else all its allocated blocks. */
  public MigrationBlockReader export(long object, Optional<BitSet> only)
      throws ObjectStoreException {
    BlockMap map = maps.peek(object);
    map.requireNoPossibleLoss();
    return new MigrationBlockReader(objects.blocks(), object, map, only);
  }

  static void addExtents(long object, BlockMap map, List<ReplicaExtents.Extent> extents) {
    for (int b = 0; b < map.blocks(); b++) {
      int from = b;
      while (!map.isHole(b)) {
        b++;
      }
      if (b > from) {
        extents.add(new ReplicaExtents.Extent(object, from * BLOCK, (b - from) * BLOCK));
      }
    }
  }

  void requireNoPossibleLoss(long first) throws ObjectStoreException {
    Optional<ObjectStoreException> possibleLoss =
        store.losses().possibleLossFrom(file, objects.record(), first);
    if (possibleLoss.isPresent()) {
      throw possibleLoss.get();
    }
  }

  /**
   * A page of block maps, synced or not.
   *
   * @param next the start of the next page, or {@link Long#MAX_VALUE} at the end
   */
  record BlockMapPage(SortedMap<Long, BlockMap> objects, long next) {}

  /** Loads block maps from the given object on, for a few milliseconds. */
  BlockMapPage objectsFrom(long first) throws ObjectStoreException {
    PendingTruncates pendingTruncates = objects.record().pendingTruncates();
    List<ObjectIndex.IndexedObject> found =
        store.index().first(file, first, store.objectsPerStep());
    long next =
        found.size() < store.objectsPerStep() ? Long.MAX_VALUE : found.getLast().object() + 1;
    SortedMap<Long, BlockMap> present = new TreeMap<>();
    for (ObjectIndex.IndexedObject s : found) {
      if (!pendingTruncates.isTruncated(s.object(), s.map().creationEpoch())) {
        present.put(s.object(), s.map());
      }
    }
    present.putAll(maps.uncommitted(first, next - 1));
    present.values().removeIf(BlockMap::isEmpty);
    return new BlockMapPage(present, next);
  }

  /**
   * Returns a page of allocated extents, from the given object on.
   *
   * @throws ObjectStoreException EIO if the index cannot be read, or lost objects could appear as
   *     holes
   */
  public ReplicaExtents extentsFrom(long first) throws ObjectStoreException {
    requireNoPossibleLoss(first);
    List<ReplicaExtents.Extent> extents = new ArrayList<>();
    BlockMapPage blockMapPage = objectsFrom(first);
    for (Map.Entry<Long, BlockMap> e : blockMapPage.objects().entrySet()) {
      if (extents.size() >= EXTENTS_PER_REPLY) {
        return new ReplicaExtents(extents, e.getKey());
      }
      addExtents(e.getKey(), e.getValue(), extents);
    }
    return new ReplicaExtents(extents, blockMapPage.next());
  }
}
