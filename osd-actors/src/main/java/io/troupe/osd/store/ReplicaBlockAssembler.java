package io.troupe.osd.store;

import java.lang.foreign.MemorySegment;
import java.util.BitSet;

/**
 * Assembles a run of blocks from several copies of a segment. Not thread-safe.
 *
 * <p>Any copy that {@linkplain BlockMap#verify verifies} settles a block. Zeros that are {@link
 * BlockMap.Match#UNPROVEN} count only after every copy was asked for other content, and only if all
 * other members returned zeros or the zeros came from a copy that is known to hold the block.
 */
final class ReplicaBlockAssembler {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  private final BlockMap map;
  private final int first;
  private final MemorySegment result;
  private final BitSet unsettled = new BitSet();

  /** Blocks for which the local copy returned unproven zeros. */
  private final BitSet localZeros = new BitSet();

  /** Blocks for which a complete copy returned unproven zeros. */
  private final BitSet confirmedZeros = new BitSet();

  /** For each block, how many other members returned unproven zeros. */
  private final int[] zeroVotes;

  /** Settled blocks that differ from the local copy. */
  private final BitSet repaired = new BitSet();

  /**
   * Starts with no block settled.
   *
   * @param result receives the blocks from {@code first} on
   */
  ReplicaBlockAssembler(BlockMap map, int first, MemorySegment result) {
    this.map = map;
    this.first = first;
    this.result = result;
    this.zeroVotes = new int[(int) (result.byteSize() / BLOCK)];
    unsettled.set(0, zeroVotes.length);
  }

  /** Examines the local copy, which has been read into the result. */
  void addLocal(boolean isComplete) {
    for (int k = 0; k < zeroVotes.length; k++) {
      BlockMap.Match match = map.verify(first + k, block(result, k));
      unsettled.set(k, match != BlockMap.Match.YES);
      localZeros.set(k, match == BlockMap.Match.UNPROVEN);
      confirmedZeros.set(k, match == BlockMap.Match.UNPROVEN && isComplete);
    }
  }

  /** Takes the unsettled blocks that verify in another member's copy. */
  void addRemote(MemorySegment copy, boolean isComplete) {
    for (int k = unsettled.nextSetBit(0); k >= 0; k = unsettled.nextSetBit(k + 1)) {
      switch (map.verify(first + k, block(copy, k))) {
        case YES -> {
          block(result, k).copyFrom(block(copy, k));
          unsettled.clear(k);
          repaired.set(k);
        }
        case UNPROVEN -> {
          zeroVotes[k]++;
          if (isComplete) {
            confirmedZeros.set(k);
          }
        }
        case NO -> {}
      }
    }
  }

  /** Settles unproven zeros after all other members, whose number is given, were asked. */
  void settleZeros(int members) {
    for (int k = unsettled.nextSetBit(0); k >= 0; k = unsettled.nextSetBit(k + 1)) {
      boolean isUnanimous = zeroVotes[k] == members && (members > 0 || localZeros.get(k));
      if (isUnanimous || confirmedZeros.get(k)) {
        block(result, k).fill((byte) 0);
        unsettled.clear(k);
        repaired.set(k, !localZeros.get(k));
      }
    }
  }

  boolean isDone() {
    return unsettled.isEmpty();
  }

  /** Whether the result differs from the local copy. */
  boolean needsRepair() {
    return !repaired.isEmpty();
  }

  BitSet repaired() {
    return repaired;
  }

  BitSet unsettled() {
    return unsettled;
  }

  private static MemorySegment block(MemorySegment run, int index) {
    return run.asSlice((long) index * BLOCK, BLOCK);
  }
}
