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
 * Puts the bytes of writes into blocks: in place where only this run knows them, else into new ones
 * or into the index. A write that finds no room leaves nothing behind. For one thread at a time.
 */
final class BlockWriter {
  private static final Logger LOG = LoggerFactory.getLogger(BlockWriter.class);
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  /** Whole blocks that are to lie behind each other in the object. */
  private record Piece(int first, MemorySegment bytes) {
    int blocks() {
      return (int) (bytes.byteSize() / BLOCK);
    }
  }

  /** Where new blocks of an object went. */
  private record Placed(int first, Segments.Extent extent, MemorySegment bytes) {}

  private final ObjectStore store;
  private final Blocks blocks;
  private final ObjectMaps maps;
  private final Inlining inlining;

  /** Why what is in memory must not be made durable. */
  private Optional<StoreFailure> damage = Optional.empty();

  BlockWriter(ObjectStore store, Blocks blocks, ObjectMaps maps, Inlining inlining) {
    this.store = store;
    this.blocks = blocks;
    this.maps = maps;
    this.inlining = inlining;
  }

  /** Present where blocks hold neither what was acknowledged before nor what was to come. */
  Optional<StoreFailure> damage() {
    return damage;
  }

  /** All that was in memory is gone. */
  void forgetDamage() {
    damage = Optional.empty();
  }

  /**
   * Writes a range.
   *
   * @throws StoreFailure ENOSPC, and the range is as it was; or EIO
   */
  void write(long object, int offset, MemorySegment data) throws StoreFailure {
    BlockMap map = maps.get(object);
    map.requireNoDoubt();
    int length = (int) data.byteSize();
    int first = offset / BLOCK;
    int last = (offset + length - 1) / BLOCK;
    try (Arena arena = Arena.ofConfined()) {
      if (inlining.accepts(object, map, first, last)) {
        inlining.beforeWrite(map);
        writeInline(object, map, pieces(arena, object, map, offset, data));
        inlining.stageIfNeeded(object, map);
        return;
      }
      moveToSegments(object, map);
      store(object, map, pieces(arena, object, map, offset, data));
    }
    destage(); // the next sync forces a segment anyway
    store.segments().written();
  }

  /**
   * Moves the inline blocks of all staged objects to segments. An object that cannot be moved stays
   * in the index, where it is just as durable, until it is written again.
   */
  void destage() {
    for (long object : inlining.takeStaged()) {
      try {
        BlockMap map = maps.get(object);
        if (map.isStaged()) {
          moveToSegments(object, map);
        }
      } catch (StoreFailure e) {
        LOG.debug("{} event=not-destaged cause=\"{}\"", blocks.name(object), e.getMessage());
      }
    }
  }

  /**
   * Lets a range read as zeros. Blocks that have nothing else become holes, and are free with the
   * next commit.
   *
   * @throws StoreFailure ENOSPC or EIO, and a part of the range is as it was
   */
  void punch(long object, int offset, int length) throws StoreFailure {
    BlockMap map = maps.get(object);
    map.requireNoDoubt();
    maps.changed(object, map); // also where there is nothing: the commit notes that it was zeroed
    int end = offset + length;
    for (int at = offset; at < end; ) {
      int next = Math.min(end, (at / BLOCK + 1) * BLOCK);
      if (next - at < BLOCK && !map.isHole(at / BLOCK) && hasMore(object, map, at, next)) {
        write(object, at, MemorySegment.ofArray(new byte[next - at]));
      } else {
        makeHole(map, at / BLOCK);
      }
      at = next;
    }
  }

  /** Lets the blocks of a range read as EIO until they are overwritten. */
  void markLost(long object, int offset, int length) throws StoreFailure {
    BlockMap map = maps.get(object);
    map.requireNoDoubt();
    maps.changed(object, map);
    for (int block = offset / BLOCK; block * BLOCK < offset + length; block++) {
      makeHole(map, block);
      map.lose(block);
    }
  }

  /** Whether a block has anything but zeros outside of a range. */
  private boolean hasMore(long object, BlockMap map, int from, int end) throws StoreFailure {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment whole = arena.allocate(BLOCK, BLOCK);
      blocks.read(object, map, from / BLOCK, 1, whole);
      whole.asSlice(from % BLOCK, end - from).fill((byte) 0);
      return !ZeroBlocks.isZero(whole);
    }
  }

  private void makeHole(BlockMap map, int block) {
    if (map.isStored(block)) {
      maps.replaced(map.location(block));
    } else if (Inlining.isUnsynced(map, block)) {
      inlining.removed();
    }
    map.makeHole(block);
  }

  /** The range as whole blocks: what it does not cover of the first and the last is read. */
  private List<Piece> pieces(Arena arena, long object, BlockMap map, int offset, MemorySegment data)
      throws StoreFailure {
    List<Piece> pieces = new ArrayList<>(3);
    long length = data.byteSize();
    for (long done = 0; done < length; ) {
      int block = (int) ((offset + done) / BLOCK);
      int from = (int) ((offset + done) % BLOCK);
      long n = Math.min(BLOCK - from, length - done);
      if (n == BLOCK) {
        n = (length - done) / BLOCK * BLOCK;
        pieces.add(new Piece(block, data.asSlice(done, n)));
      } else {
        MemorySegment whole = arena.allocate(BLOCK, BLOCK);
        blocks.read(object, map, block, 1, whole);
        MemorySegment.copy(data, done, whole, from, n);
        pieces.add(new Piece(block, whole));
      }
      done += n;
    }
    return pieces;
  }

  private void writeInline(long object, BlockMap map, List<Piece> pieces) throws StoreFailure {
    int more = 0;
    for (Piece p : pieces) {
      for (int i = 0; i < p.blocks(); i++) {
        more += Inlining.isUnsynced(map, p.first() + i) ? 0 : 1;
      }
    }
    if (more > 0) {
      store.space().claim((long) more * BLOCK);
      inlining.added(more);
    }
    maps.changed(object, map);
    for (Piece p : pieces) {
      for (int i = 0; i < p.blocks(); i++) {
        if (map.isStored(p.first() + i)) {
          maps.replaced(map.location(p.first() + i));
        }
        setInline(map, p.first() + i, p.bytes().asSlice((long) i * BLOCK, BLOCK), BLOCK);
      }
    }
  }

  private static void setInline(BlockMap map, int block, MemorySegment whole, int length) {
    byte[] bytes = InlineBlocks.withoutZerosAtEnd(whole.toArray(ValueLayout.JAVA_BYTE), length);
    map.setInline(block, bytes, Blocks.checksum(bytes));
  }

  /**
   * An object that is written to in segments has nothing inline: its inline blocks stay few. They
   * go there together, since each write to a segment may be one to several disks.
   */
  private void moveToSegments(long object, BlockMap map) throws StoreFailure {
    List<Integer> inline = List.copyOf(map.inlineBlocks().keySet());
    if (inline.isEmpty()) {
      return;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment all = arena.allocate((long) inline.size() * BLOCK, BLOCK);
      for (int i = 0; i < inline.size(); i++) {
        blocks.read(object, map, inline.get(i), 1, all.asSlice((long) i * BLOCK, BLOCK));
      }
      for (int moved = 0; moved < inline.size(); ) {
        Segments.Extent e = blocks.append(all.asSlice((long) moved * BLOCK));
        inlining.appended();
        maps.changed(object, map);
        for (int k = 0; k < e.blocks(); k++, moved++) {
          int block = inline.get(moved);
          if (Inlining.isUnsynced(map, block)) {
            inlining.removed();
          }
          MemorySegment whole = all.asSlice((long) moved * BLOCK, BLOCK);
          map.setStored(block, e.location(k), whole);
        }
      }
    }
  }

  /** New blocks come first, since they may find no room: nothing has happened then. */
  private void store(long object, BlockMap map, List<Piece> pieces) throws StoreFailure {
    List<Placed> placed = new ArrayList<>(pieces.size());
    try {
      for (Piece p : pieces) {
        for (int i = 0; i < p.blocks(); ) {
          int n = run(map, p, i);
          if (isInPlace(map, p.first() + i)) {
            i += n;
            continue;
          }
          MemorySegment part = p.bytes().asSlice((long) i * BLOCK, (long) n * BLOCK);
          Segments.Extent e = blocks.append(part);
          placed.add(new Placed(p.first() + i, e, part));
          i += e.blocks();
        }
      }
      for (Piece p : pieces) {
        for (int i = 0; i < p.blocks(); ) {
          int n = run(map, p, i);
          if (isInPlace(map, p.first() + i)) {
            overwrite(object, map, p, i, n);
          }
          i += n;
        }
      }
    } catch (StoreFailure e) {
      Runs unused = new Runs();
      placed.forEach(b -> unused.add(b.extent().location(0), b.extent().blocks()));
      store.segments().free(unused);
      throw e;
    }
    if (!placed.isEmpty()) {
      inlining.appended();
      maps.changed(object, map);
    }
    for (Placed b : placed) {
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

  /** How many blocks of a piece, from one on, are alike: new, or to be overwritten at one go. */
  private int run(BlockMap map, Piece p, int from) {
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
   * Where it fails, the blocks hold neither what was acknowledged before nor what comes now: that
   * must not be synced as if it were whole.
   */
  private void overwrite(long object, BlockMap map, Piece p, int from, int n) throws StoreFailure {
    int first = p.first() + from;
    long location = map.location(first);
    MemorySegment part = p.bytes().asSlice((long) from * BLOCK, (long) n * BLOCK);
    try {
      blocks.overwrite(location, part);
    } catch (StoreFailure e) {
      // Not ENOSPC, which a file system may say that never writes in place: that changes nothing.
      StoreFailure damaged =
          new StoreFailure(Errno.EIO, "unsynced blocks are damaged: " + e.detail(), e);
      damage = Optional.of(damaged);
      throw damaged;
    }
    maps.changed(object, map);
    for (int k = 0; k < n; k++) {
      map.setStored(first + k, location + k, part.asSlice((long) k * BLOCK, BLOCK));
    }
  }

  /**
   * A copy of an object's map without what lies behind its new end. A block that ends in between
   * goes into the index: that has room on a full disk, too. Where that block is damaged, or the
   * object in doubt, it is an error from then on, and keeps nobody from cutting: no write to the
   * file is taken before that is done.
   *
   * @throws StoreFailure if the last block cannot be read now
   */
  BlockMap cut(long object, BlockMap whole, int keptBytes, Runs freed) throws StoreFailure {
    BlockMap map = whole.copy();
    int keptBlocks = Math.ceilDiv(keptBytes, BLOCK);
    if (map.isInDoubt()) {
      map.settleDoubt(keptBlocks);
    }
    for (int b = keptBlocks; b < map.blocks(); b++) {
      if (map.isStored(b)) {
        freed.add(map.location(b), 1);
      }
    }
    map.cut(keptBlocks);
    int inLast = keptBytes % BLOCK;
    int lastBlock = keptBlocks - 1;
    if (inLast != 0 && !map.isHole(lastBlock) && !map.isLost(lastBlock)) {
      long stored = map.isStored(lastBlock) ? map.location(lastBlock) : -1;
      try (Arena arena = Arena.ofConfined()) {
        MemorySegment last = arena.allocate(BLOCK, BLOCK);
        blocks.read(object, map, lastBlock, 1, last);
        if (ZeroBlocks.isZero(last.asSlice(inLast))) {
          return map;
        }
        setInline(map, lastBlock, last, inLast);
      } catch (StoreFailure e) {
        if (!e.isDamage()) {
          throw e;
        }
        map.lose(lastBlock);
      }
      if (stored >= 0) {
        freed.add(stored, 1);
      }
    }
    return map;
  }
}
