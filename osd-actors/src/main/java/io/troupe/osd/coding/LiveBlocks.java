package io.troupe.osd.coding;

import java.lang.foreign.MemorySegment;
import java.util.Arrays;
import java.util.BitSet;
import java.util.zip.CRC32C;

/**
 * The blocks of one segment that the index refers to, with what is needed to verify them. Not
 * thread-safe.
 */
final class LiveBlocks {

  private final BitSet referenced = new BitSet();

  /**
   * Blocks that have the checksum of zeros, but other contents. A copy that lacks such a block
   * would pass the checksum.
   */
  private final BitSet onlyLookLikeZeros = new BitSet();

  private int[] checksums = new int[0];

  void add(int block, int checksum, boolean onlyLooksLikeZeros) {
    if (block >= checksums.length) {
      checksums = Arrays.copyOf(checksums, 2 * Integer.highestOneBit(block + 1));
    }
    referenced.set(block);
    onlyLookLikeZeros.set(block, onlyLooksLikeZeros);
    checksums[block] = checksum;
  }

  BitSet referenced() {
    return referenced;
  }

  boolean matches(int block, MemorySegment bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.asByteBuffer());
    return (int) crc.getValue() == checksums[block]
        && !(onlyLookLikeZeros.get(block) && StripeContents.isZeros(bytes));
  }
}
