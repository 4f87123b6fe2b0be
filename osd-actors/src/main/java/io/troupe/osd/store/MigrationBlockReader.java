package io.troupe.osd.store;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * Blocks of one object that are to be sent to another OSD. Like an {@link ObjectReadPlan} it may be
 * read by another thread, but not during a write or a truncate.
 *
 * <p>An isolated damaged block is exported as lost, so that the rest of the file can leave a
 * failing disk. That is final, because the source deletes its copy after the migration. Anything
 * that may be an outage of the disk or of a segment therefore fails the export instead.
 */
public final class MigrationBlockReader implements MigrationPayload {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  /** More damaged blocks in one object do not count as isolated. */
  private static final int MAX_DAMAGED_BLOCKS = 16;

  /** How a range reads. */
  public enum Kind {
    DATA,
    HOLE,
    /** Reads as EIO. */
    LOST,
    /** Not a range of an object, but an encoded {@link VersionTransfer}. */
    VERSIONS
  }

  /** Adjacent blocks of one kind. The bytes are zeros unless the kind is {@link Kind#DATA}. */
  public record Range(Kind kind, int offset, MemorySegment bytes) {}

  private final ChecksummedBlockIo checksummedBlockIo;
  private final long object;
  private final BlockMap map;
  private final BitSet selected;
  private final BitSet damaged = new BitSet();

  MigrationBlockReader(
      ChecksummedBlockIo checksummedBlockIo, long object, BlockMap map, Optional<BitSet> only) {
    this.checksummedBlockIo = checksummedBlockIo;
    this.object = object;
    this.map = map;
    this.selected = only.orElseGet(() -> allocated(map));
  }

  private static BitSet allocated(BlockMap map) {
    BitSet all = new BitSet();
    for (int b = 0; b < map.blocks(); b++) {
      all.set(b, !map.isHole(b));
    }
    return all;
  }

  /** The blocks that a byte range of an object touches. */
  public static BitSet blocksOf(int offset, int length) {
    BitSet touched = new BitSet();
    touched.set(offset / BLOCK, Math.ceilDiv(offset + length, BLOCK));
    return touched;
  }

  @Override
  public int sizeBytes() {
    return selected.cardinality() * BLOCK;
  }

  @Override
  public List<Range> read(MemorySegment memory) throws ObjectStoreException {
    try {
      return readRanges(memory);
    } catch (ObjectStoreException e) {
      if (!e.isDamage()) {
        throw e;
      }
      findDamage(e);
      return readRanges(memory);
    }
  }

  private List<Range> readRanges(MemorySegment memory) throws ObjectStoreException {
    List<Range> ranges = new ArrayList<>();
    long used = 0;
    for (int first = selected.nextSetBit(0); first >= 0; ) {
      Kind kind = kindOf(first);
      int end = first + 1;
      while (selected.get(end) && kindOf(end) == kind) {
        end++;
      }
      MemorySegment bytes = memory.asSlice(used, (long) (end - first) * BLOCK);
      if (kind == Kind.DATA) {
        checksummedBlockIo.read(object, map, first, end - first, bytes);
      } else {
        bytes.fill((byte) 0);
      }
      ranges.add(new Range(kind, first * BLOCK, bytes));
      used += bytes.byteSize();
      first = selected.nextSetBit(end);
    }
    return ranges;
  }

  private Kind kindOf(int block) {
    if (map.isHole(block)) {
      return Kind.HOLE;
    }
    return map.isLost(block) || damaged.get(block) ? Kind.LOST : Kind.DATA;
  }

  /** Reads block by block, and throws the original failure unless the damage is isolated. */
  private void findDamage(ObjectStoreException original) throws ObjectStoreException {
    try (Arena arena = Arena.ofShared()) {
      MemorySegment scratch = arena.allocate(BLOCK, BLOCK);
      for (int b = selected.nextSetBit(0); b >= 0; b = selected.nextSetBit(b + 1)) {
        if (kindOf(b) != Kind.DATA || isReadable(b, scratch)) {
          continue;
        }
        if (damaged.cardinality() == MAX_DAMAGED_BLOCKS
            || !map.isStored(b)
            || !segmentWorks(b, scratch)) {
          throw original;
        }
        damaged.set(b, !isReadable(b, scratch)); // an outage may have ended since the last read
      }
    }
  }

  private boolean isReadable(int block, MemorySegment scratch) throws ObjectStoreException {
    try {
      checksummedBlockIo.read(object, map, block, 1, scratch);
      return true;
    } catch (ObjectStoreException e) {
      if (!e.isDamage()) {
        throw e;
      }
      return false;
    }
  }

  /** Whether the disk, bypassing its cache, returns data at or near a block that has failed. */
  private boolean segmentWorks(int block, MemorySegment scratch) throws ObjectStoreException {
    DataSegment segment =
        checksummedBlockIo.store().segments().of(BlockMap.segmentOf(map.location(block)));
    int at = BlockMap.blockOf(map.location(block));
    for (int distance : new int[] {0, -1, 1, -MAX_DAMAGED_BLOCKS, MAX_DAMAGED_BLOCKS}) {
      if (at + distance >= 0 && returnsData(segment, at + distance, scratch)) {
        return true;
      }
    }
    return false;
  }

  /** Zeros prove nothing: a missing part of a segment reads as zeros. */
  private static boolean returnsData(DataSegment segment, int at, MemorySegment scratch) {
    try {
      segment.readFromDisk(at, scratch);
      return !ZeroBlockBitmap.isZero(scratch);
    } catch (IOException e) {
      return false;
    }
  }
}
