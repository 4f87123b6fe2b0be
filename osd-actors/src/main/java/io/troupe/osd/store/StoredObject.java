package io.troupe.osd.store;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The blocks in segments that one object had when its record was read. Each is read and checked,
 * and put right here where only another copy is good. Others may go on reading, writing and
 * deleting. Not thread-safe.
 */
final class StoredObject {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  private final ObjectStore store;
  private final Blocks blocks;
  private final long object;
  private final BlockMap map;
  private final boolean fromDisk;
  private final BooleanSupplier mayMend;

  /** Blocks that no copy has, and what is wrong with the first of them. */
  private int lost;

  private Optional<String> place = Optional.empty();
  private String how = "";

  /**
   * Of a record of the index.
   *
   * @param fromDisk whether what the system has in memory does not count
   * @param mayMend false once the store is being closed: that this cannot be written then is no
   *     failure of the disk
   */
  StoredObject(
      ObjectStore store, byte[] key, byte[] value, boolean fromDisk, BooleanSupplier mayMend) {
    this.store = store;
    this.blocks = new Blocks(store, ObjectKeys.fileIn(key));
    this.object = ObjectKeys.objectIn(key);
    this.map = BlockMap.decode(value);
    this.fromDisk = fromDisk;
    this.mayMend = mayMend;
  }

  int lost() {
    return lost;
  }

  /** Where the first lost block lies. */
  String place() {
    return place.orElse("");
  }

  String how() {
    return how;
  }

  /**
   * Visits those in a range of locations.
   *
   * @param memory for a whole object
   * @throws CopyAwayException where a block is bad here, and who may have it is away
   * @throws StoreFailure if a segment is missing, or the index cannot be read
   */
  void visit(long from, long below, MemorySegment memory, StoredBlocks.Target target)
      throws StoreFailure, IOException {
    for (int b = 0; b < map.blocks(); ) {
      if (!map.isStored(b) || map.isLost(b) || map.location(b) < from || map.location(b) >= below) {
        b++;
        continue;
      }
      int n = map.run(b, map.blocks() - b);
      MemorySegment into = memory.asSlice(0, (long) n * BLOCK);
      if (blocks.isRight(map, b, into, fromDisk)) {
        take(b, into, target);
      } else {
        mend(b, n, memory, target);
      }
      b += n;
    }
  }

  /** What has been given back meanwhile reads as zeros, and is no loss. */
  private void mend(int first, int blocks, MemorySegment memory, StoredBlocks.Target target)
      throws StoreFailure, IOException {
    Optional<BlockMap> now = now();
    for (int b = first; b < first + blocks; ) {
      int n = 0;
      while (b + n < first + blocks && isSame(now, b + n)) {
        n++;
      }
      if (n > 0 && !isMended(b, n, memory, target)) {
        for (int k = b; n > 1 && k < b + n; k++) {
          boolean ignored = isMended(k, 1, memory, target);
        }
      }
      b += Math.max(1, n);
    }
  }

  private Optional<BlockMap> now() throws StoreFailure {
    return store.index().load(blocks.file(), FileRecord.NEW, object);
  }

  private boolean isSame(Optional<BlockMap> now, int block) {
    return now.isPresent() && now.get().location(block) == map.location(block);
  }

  /** Returns false if that cannot be, for some of the blocks at least. */
  private boolean isMended(int first, int n, MemorySegment memory, StoredBlocks.Target target)
      throws StoreFailure, IOException {
    if (!mayMend.getAsBoolean()) {
      throw new IOException("the store is being closed");
    }
    MemorySegment into = memory.asSlice(0, (long) n * BLOCK);
    Optional<Blocks.Damage> damage = blocks.check(object, map, first, into);
    if (damage.isEmpty()) {
      take(first, into, target);
      return true;
    }
    if (n > 1 || !isSame(now(), first)) { // it may have gone while others were asked
      return false;
    }
    if (damage.get().others() == Blocks.Others.AWAY) {
      throw new CopyAwayException(
          false,
          new IOException(
              "object %d of file %s %s here".formatted(object, blocks.file(), damage.get().how())));
    }
    if (lost++ == 0) {
      place = Optional.of(blocks.place(map.location(first)));
      how = damage.get().how();
    }
    return false;
  }

  /** Leaves out unproven zeros, so that they never replace the real block in another copy. */
  private void take(int first, MemorySegment bytes, StoredBlocks.Target target) throws IOException {
    int count = (int) (bytes.byteSize() / BLOCK);
    for (int from = 0; from < count; ) {
      int end = from;
      while (end < count && !isUnproven(first + end, bytes.asSlice((long) end * BLOCK, BLOCK))) {
        end++;
      }
      if (end > from) {
        long location = map.location(first + from);
        target.take(
            BlockMap.segmentOf(location),
            (long) BlockMap.blockOf(location) * BLOCK,
            bytes.asSlice((long) from * BLOCK, (long) (end - from) * BLOCK));
      }
      from = end + 1;
    }
  }

  private boolean isUnproven(int block, MemorySegment bytes) {
    return map.hasChecksumOfZeros(block) && map.verify(block, bytes) == BlockMap.Match.UNPROVEN;
  }
}
