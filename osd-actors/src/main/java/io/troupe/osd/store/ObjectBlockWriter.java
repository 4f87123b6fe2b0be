package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores written data in blocks: in place if the blocks are uncommitted, and otherwise in new
 * blocks or inline in the index. A write that finds no space has no effect. Not thread-safe.
 */
final class ObjectBlockWriter {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectBlockWriter.class);
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  /** Consecutive whole blocks of an object. */
  private record AlignedChunk(int first, MemorySegment bytes) {
    int blocks() {
      return (int) (bytes.byteSize() / BLOCK);
    }
  }

  /** New blocks of an object, with their location. */
  private record AllocatedChunk(
      int first, SegmentBlockAllocator.Extent extent, MemorySegment bytes) {}

  private final ObjectStore store;
  private final ChecksummedBlockIo checksummedBlockIo;
  private final DirtyBlockMapTracker maps;
  private final InlineDataPolicy inlineDataPolicy;

  /** The reason why the in-memory state must not be committed. */
  private Optional<ObjectStoreException> damage = Optional.empty();

  ObjectBlockWriter(
      ObjectStore store,
      ChecksummedBlockIo checksummedBlockIo,
      DirtyBlockMapTracker maps,
      InlineDataPolicy inlineDataPolicy) {
    this.store = store;
    this.checksummedBlockIo = checksummedBlockIo;
    this.maps = maps;
    this.inlineDataPolicy = inlineDataPolicy;
  }

  /**
   * Returns the failure that left blocks with neither their acknowledged nor their new data, if
   * any.
   */
  Optional<ObjectStoreException> damage() {
    return damage;
  }

  /** Clears the damage after the in-memory state was discarded. */
  void forgetDamage() {
    damage = Optional.empty();
  }

  /**
   * Writes a range.
   *
   * @throws ObjectStoreException ENOSPC, which leaves the range unchanged, or EIO
   */
  void write(long object, int offset, MemorySegment data, boolean mayUseReserve)
      throws ObjectStoreException {
    BlockMap map = maps.get(object);
    map.requireNoPossibleLoss();
    int length = (int) data.byteSize();
    int first = offset / BLOCK;
    int last = (offset + length - 1) / BLOCK;
    try (Arena arena = Arena.ofConfined()) {
      if (inlineDataPolicy.accepts(object, map, first, last)) {
        inlineDataPolicy.beforeWrite(map);
        writeInline(object, map, pieces(arena, object, map, offset, data), mayUseReserve);
        inlineDataPolicy.stageIfNeeded(object, map);
        return;
      }
      moveToSegments(object, map, mayUseReserve);
      store(object, map, pieces(arena, object, map, offset, data), mayUseReserve);
    }
    destage(); // the next sync forces a segment anyway
    store.segments().written();
  }

  /**
   * Moves the inline blocks of all staged objects to segments. An object that cannot be moved stays
   * in the index, where it is just as durable, until it is written again.
   */
  void destage() {
    for (long object : inlineDataPolicy.takeStaged()) {
      try {
        BlockMap map = maps.get(object);
        if (map.isStaged()) {
          moveToSegments(object, map, false);
        }
      } catch (ObjectStoreException e) {
        LOG.debug(
            "{} event=not-destaged cause=\"{}\"", checksummedBlockIo.name(object), e.getMessage());
      }
    }
  }

  /**
   * Zeroes a range. Blocks without other data become holes, and the next commit frees them.
   *
   * @throws ObjectStoreException ENOSPC or EIO, which leave part of the range unchanged
   */
  void punch(long object, int offset, int length) throws ObjectStoreException {
    BlockMap map = maps.get(object);
    map.requireNoPossibleLoss();
    maps.changed(object, map); // even for a hole, so that the commit records the punch
    int end = offset + length;
    for (int at = offset; at < end; ) {
      int next = Math.min(end, (at / BLOCK + 1) * BLOCK);
      if (next - at < BLOCK && !map.isHole(at / BLOCK) && hasDataOutside(object, map, at, next)) {
        write(object, at, MemorySegment.ofArray(new byte[next - at]), false);
      } else {
        makeHole(map, at / BLOCK);
      }
      at = next;
    }
  }

  /** Lets the blocks of a range read as EIO until they are overwritten. */
  void markLost(long object, int offset, int length) throws ObjectStoreException {
    BlockMap map = maps.get(object);
    map.requireNoPossibleLoss();
    maps.changed(object, map);
    for (int block = offset / BLOCK; block * BLOCK < offset + length; block++) {
      makeHole(map, block);
      map.markLost(block);
    }
  }

  /** Whether a block has anything but zeros outside of a range. */
  private boolean hasDataOutside(long object, BlockMap map, int from, int end)
      throws ObjectStoreException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment whole = arena.allocate(BLOCK, BLOCK);
      checksummedBlockIo.read(object, map, from / BLOCK, 1, whole);
      whole.asSlice(from % BLOCK, end - from).fill((byte) 0);
      return !ZeroBlockBitmap.isZero(whole);
    }
  }

  private void makeHole(BlockMap map, int block) {
    if (map.isStored(block)) {
      maps.replaced(map.location(block));
    } else if (InlineDataPolicy.isUnsynced(map, block)) {
      inlineDataPolicy.removed();
    }
    map.makeHole(block);
  }

  /** Splits a range into whole blocks, and reads the uncovered parts of the first and last one. */
  private List<AlignedChunk> pieces(
      Arena arena, long object, BlockMap map, int offset, MemorySegment data)
      throws ObjectStoreException {
    List<AlignedChunk> pieces = new ArrayList<>(3);
    long length = data.byteSize();
    for (long done = 0; done < length; ) {
      int block = (int) ((offset + done) / BLOCK);
      int from = (int) ((offset + done) % BLOCK);
      long n = Math.min(BLOCK - from, length - done);
      if (n == BLOCK) {
        n = (length - done) / BLOCK * BLOCK;
        pieces.add(new AlignedChunk(block, data.asSlice(done, n)));
      } else {
        MemorySegment whole = arena.allocate(BLOCK, BLOCK);
        checksummedBlockIo.read(object, map, block, 1, whole);
        MemorySegment.copy(data, done, whole, from, n);
        pieces.add(new AlignedChunk(block, whole));
      }
      done += n;
    }
    return pieces;
  }

  private void writeInline(
      long object, BlockMap map, List<AlignedChunk> pieces, boolean mayUseReserve)
      throws ObjectStoreException {
    int more = 0;
    for (AlignedChunk p : pieces) {
      for (int i = 0; i < p.blocks(); i++) {
        more += InlineDataPolicy.isUnsynced(map, p.first() + i) ? 0 : 1;
      }
    }
    if (more > 0) {
      store.space().claim((long) more * BLOCK, mayUseReserve);
      inlineDataPolicy.added(more);
    }
    maps.changed(object, map);
    for (AlignedChunk p : pieces) {
      for (int i = 0; i < p.blocks(); i++) {
        if (map.isStored(p.first() + i)) {
          maps.replaced(map.location(p.first() + i));
        }
        setInline(map, p.first() + i, p.bytes().asSlice((long) i * BLOCK, BLOCK), BLOCK);
      }
    }
  }

  private static void setInline(BlockMap map, int block, MemorySegment whole, int length) {
    byte[] bytes = InlineBlockCodec.trimTrailingZeros(whole.toArray(ValueLayout.JAVA_BYTE), length);
    map.setInline(block, bytes, ChecksummedBlockIo.checksum(bytes));
  }

  /**
   * Moves an object's inline blocks to a segment, which keeps inline data small. They are written
   * together, since each segment write may go to several disks.
   */
  private void moveToSegments(long object, BlockMap map, boolean mayUseReserve)
      throws ObjectStoreException {
    List<Integer> inline = List.copyOf(map.inlineBlocks().keySet());
    if (inline.isEmpty()) {
      return;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment all = arena.allocate((long) inline.size() * BLOCK, BLOCK);
      for (int i = 0; i < inline.size(); i++) {
        checksummedBlockIo.read(
            object, map, inline.get(i), 1, all.asSlice((long) i * BLOCK, BLOCK));
      }
      for (int moved = 0; moved < inline.size(); ) {
        SegmentBlockAllocator.Extent e =
            checksummedBlockIo.append(all.asSlice((long) moved * BLOCK), mayUseReserve);
        inlineDataPolicy.appended();
        maps.changed(object, map);
        for (int k = 0; k < e.blocks(); k++, moved++) {
          int block = inline.get(moved);
          boolean isUnsynced = InlineDataPolicy.isUnsynced(map, block);
          map.setStored(block, e.location(k), all.asSlice((long) moved * BLOCK, BLOCK));
          if (isUnsynced) {
            inlineDataPolicy.removed();
          } else {
            map.markRelocated(block);
          }
        }
      }
    }
  }

  /** Writes new blocks before it overwrites any, so that ENOSPC leaves the object unchanged. */
  private void store(long object, BlockMap map, List<AlignedChunk> pieces, boolean mayUseReserve)
      throws ObjectStoreException {
    List<AllocatedChunk> placed = new ArrayList<>(pieces.size());
    try {
      for (AlignedChunk p : pieces) {
        for (int i = 0; i < p.blocks(); ) {
          int n = run(map, p, i);
          if (isInPlace(map, p.first() + i)) {
            i += n;
            continue;
          }
          MemorySegment part = p.bytes().asSlice((long) i * BLOCK, (long) n * BLOCK);
          SegmentBlockAllocator.Extent e = checksummedBlockIo.append(part, mayUseReserve);
          placed.add(new AllocatedChunk(p.first() + i, e, part));
          i += e.blocks();
        }
      }
      for (AlignedChunk p : pieces) {
        for (int i = 0; i < p.blocks(); ) {
          int n = run(map, p, i);
          if (isInPlace(map, p.first() + i)) {
            overwrite(object, map, p, i, n);
          }
          i += n;
        }
      }
    } catch (ObjectStoreException e) {
      BlockExtentList unused = new BlockExtentList();
      placed.forEach(b -> unused.add(b.extent().location(0), b.extent().blocks()));
      store.segments().free(unused);
      throw e;
    }
    if (!placed.isEmpty()) {
      inlineDataPolicy.appended();
      maps.changed(object, map);
    }
    for (AllocatedChunk b : placed) {
      map.growTo(b.first() + b.extent().blocks());
      for (int k = 0; k < b.extent().blocks(); k++) {
        if (map.isStored(b.first() + k)) {
          maps.replaced(map.location(b.first() + k));
        }
        MemorySegment whole = b.bytes().asSlice((long) k * BLOCK, BLOCK);
        map.setStored(b.first() + k, b.extent().location(k), whole);
      }
    }
  }

  private boolean isInPlace(BlockMap map, int block) {
    return store.segments().overwrites() && map.mayBeOverwritten(block);
  }

  /**
   * Counts the consecutive blocks of a chunk that are all new, or can be overwritten in one write.
   */
  private int run(BlockMap map, AlignedChunk p, int from) {
    int block = p.first() + from;
    boolean inPlace = isInPlace(map, block);
    int n = 1;
    while (from + n < p.blocks()
        && isInPlace(map, block + n) == inPlace
        && (!inPlace || map.location(block + n) == map.location(block) + n)) {
      n++;
    }
    return n;
  }

  /**
   * Overwrites blocks in place. After a failure their data is undefined, and must not be synced.
   */
  private void overwrite(long object, BlockMap map, AlignedChunk p, int from, int n)
      throws ObjectStoreException {
    int first = p.first() + from;
    long location = map.location(first);
    MemorySegment part = p.bytes().asSlice((long) from * BLOCK, (long) n * BLOCK);
    try {
      checksummedBlockIo.overwrite(location, part);
    } catch (ObjectStoreException e) {
      // A copy-on-write file system may report ENOSPC here, but callers take that to mean no
      // change.
      ObjectStoreException damaged =
          new ObjectStoreException(Errno.EIO, "unsynced blocks are damaged: " + e.detail(), e);
      damage = Optional.of(damaged);
      throw damaged;
    }
    maps.changed(object, map);
    for (int k = 0; k < n; k++) {
      map.setStored(first + k, location + k, part.asSlice((long) k * BLOCK, BLOCK));
    }
  }

  /**
   * Returns a copy of the map, truncated to a new length. A partial last block is stored inline,
   * because the index has space even on a full disk. Damaged or possibly missing blocks are marked
   * as lost instead of failing the truncate, since the file accepts no writes until it has
   * succeeded.
   *
   * @throws ObjectStoreException if the last block is temporarily unreadable
   */
  BlockMap truncate(long object, BlockMap whole, int keptBytes, BlockExtentList freed)
      throws ObjectStoreException {
    BlockMap map = whole.copy();
    int keptBlocks = Math.ceilDiv(keptBytes, BLOCK);
    if (map.isPossiblyIncomplete()) {
      map.resolvePossibleLoss(keptBlocks);
    }
    for (int b = keptBlocks; b < map.blocks(); b++) {
      if (map.isStored(b)) {
        freed.add(map.location(b), 1);
      }
    }
    map.truncate(keptBlocks);
    int inLast = keptBytes % BLOCK;
    int lastBlock = keptBlocks - 1;
    if (inLast != 0 && !map.isHole(lastBlock) && !map.isLost(lastBlock)) {
      long stored = map.isStored(lastBlock) ? map.location(lastBlock) : -1;
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment last = arena.allocate(BLOCK, BLOCK);
        checksummedBlockIo.read(object, map, lastBlock, 1, last);
        if (ZeroBlockBitmap.isZero(last.asSlice(inLast))) {
          return map;
        }
        setInline(map, lastBlock, last, inLast);
      } catch (ObjectStoreException e) {
        if (!e.isDamage()) {
          throw e;
        }
        map.markLost(lastBlock);
      }
      if (stored >= 0) {
        freed.add(stored, 1);
      }
    }
    return map;
  }
}
