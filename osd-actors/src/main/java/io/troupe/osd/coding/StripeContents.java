package io.troupe.osd.coding;

import io.troupe.actors.fs.ErasureCode;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The blocks of a {@link Stripe} and the checksums of its shards. A block's position in the data
 * shards is the number of blocks before it in the bitmap. Immutable once the stripe is committed.
 *
 * <pre>
 *   | words (i32) | bitmap of the segment's blocks (i64 each) | checksum of each 64 KiB, shard by shard (u32 each) |
 * </pre>
 *
 * A checksum is the CRC32C of the chunk, followed by one byte for each block: 1 if the block is all
 * zeros, and otherwise 0. Lost data reads as zeros, and some blocks have the same CRC as zeros.
 */
final class StripeContents {
  /**
   * Consecutive blocks of a segment that are consecutive in one shard.
   *
   * @param block the first block in the segment
   */
  record Piece(int block, int blocks, int shard, int blockInShard) {
    long offsetInShard() {
      return (long) blockInShard * Stripe.BLOCK;
    }

    int bytes() {
      return blocks * Stripe.BLOCK;
    }
  }

  private static final MemorySegment ZEROS = MemorySegment.ofArray(new byte[Stripe.BLOCK]);

  private final BitSet present;
  private final long[] words;

  /** The number of blocks before each word. */
  private final int[] ranks;

  private final int shardBlocks;
  private final int chunksPerShard;
  private final int[] checksums;

  /**
   * Creates the contents of a new stripe, whose checksums are still to be {@linkplain #addChecksums
   * added}.
   */
  StripeContents(ErasureCode code, BitSet blocks) {
    this.present = (BitSet) blocks.clone();
    this.words = blocks.toLongArray();
    this.ranks = new int[words.length + 1];
    for (int i = 0; i < words.length; i++) {
      ranks[i + 1] = ranks[i] + Long.bitCount(words[i]);
    }
    this.shardBlocks = Stripe.shardBlocks(code, blocks());
    this.chunksPerShard = Math.ceilDiv(shardBlocks, Stripe.CHUNK / Stripe.BLOCK);
    this.checksums = new int[chunksPerShard * code.shards()];
  }

  int blocks() {
    return ranks[words.length];
  }

  /** Locates a range of the segment. Blocks that the stripe does not have are left out. */
  List<Piece> locate(int first, int count) {
    List<Piece> pieces = new ArrayList<>(1);
    int end = first + count;
    for (int block = present.nextSetBit(first); block >= 0 && block < end; ) {
      int word = block / Long.SIZE;
      int rank = ranks[word] + Long.bitCount(words[word] & ((1L << block) - 1));
      int blocks =
          Math.min(
              Math.min(present.nextClearBit(block), end) - block, shardBlocks - rank % shardBlocks);
      pieces.add(new Piece(block, blocks, rank / shardBlocks, rank % shardBlocks));
      block = present.nextSetBit(block + blocks);
    }
    return pieces;
  }

  /**
   * Returns the block of the segment with which a data shard begins, or the end if it is only
   * padding.
   */
  int firstBlockOf(int shard) {
    int block = present.nextSetBit(0);
    for (int rank = 0; rank < shard * shardBlocks && block >= 0; rank++) {
      block = present.nextSetBit(block + 1);
    }
    return block < 0 ? present.length() : block;
  }

  /** Records the checksums of a range of a shard that begins at a chunk. */
  void addChecksums(int shard, long offset, MemorySegment bytes) {
    for (long at = 0; at < bytes.byteSize(); at += Stripe.CHUNK) {
      checksums[slot(shard, offset + at)] =
          checksum(bytes.asSlice(at, Math.min(Stripe.CHUNK, bytes.byteSize() - at)));
    }
  }

  boolean matches(int shard, long offset, MemorySegment chunk) {
    return checksums[slot(shard, offset)] == checksum(chunk);
  }

  private int slot(int shard, long offset) {
    return shard * chunksPerShard + (int) (offset / Stripe.CHUNK);
  }

  private static int checksum(MemorySegment chunk) {
    CRC32C crc = new CRC32C();
    crc.update(chunk.asByteBuffer());
    for (long at = 0; at < chunk.byteSize(); at += Stripe.BLOCK) {
      crc.update(isZeros(chunk.asSlice(at, Stripe.BLOCK)) ? 1 : 0);
    }
    return (int) crc.getValue();
  }

  static boolean isZeros(MemorySegment block) {
    return block.mismatch(ZEROS) < 0;
  }

  byte[] encode() {
    ByteBuffer out =
        ByteBuffer.allocate(
            Integer.BYTES + words.length * Long.BYTES + checksums.length * Integer.BYTES);
    out.putInt(words.length);
    Arrays.stream(words).forEach(out::putLong);
    Arrays.stream(checksums).forEach(out::putInt);
    return out.array();
  }

  static StripeContents decode(ErasureCode code, byte[] value) {
    ByteBuffer in = ByteBuffer.wrap(value);
    long[] words = new long[in.getInt()];
    Arrays.setAll(words, i -> in.getLong());
    StripeContents contents = new StripeContents(code, BitSet.valueOf(words));
    in.asIntBuffer().get(contents.checksums);
    return contents;
  }
}
