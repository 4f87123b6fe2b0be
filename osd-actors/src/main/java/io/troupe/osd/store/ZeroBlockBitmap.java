package io.troupe.osd.store;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.BitSet;

/**
 * Records which blocks of an object really are zeros, among those that have the checksum of zeros.
 * A block that a segment lacks also reads as zeros, so the checksum alone cannot prove that such a
 * block is present. Immutable. Stored after the runs of a {@link BlockMap}, unless empty:
 *
 * <pre>
 *   | length (u8) | bitmap of zero blocks | length (u8) | bitmap of other blocks with that checksum |
 * </pre>
 *
 * Release 0.2 ignores these bytes, and drops them when it rewrites the record. Its blocks are
 * therefore {@link Kind#UNKNOWN}.
 */
public final class ZeroBlockBitmap {
  private static final MemorySegment ZEROS = MemorySegment.ofArray(new byte[BlockMap.BLOCK_BYTES]);

  /** The CRC32C of a block of zeros. */
  static final int CHECKSUM = ChecksummedBlockIo.checksum(ZEROS);

  static final ZeroBlockBitmap NONE = new ZeroBlockBitmap(new BitSet(), new BitSet());

  /** The content of a block whose checksum is {@link #CHECKSUM}. */
  enum Kind {
    ZEROS,
    DATA,
    UNKNOWN
  }

  private final BitSet zeros;
  private final BitSet data;

  private ZeroBlockBitmap(BitSet zeros, BitSet data) {
    this.zeros = zeros;
    this.data = data;
  }

  /** Whether all bytes of a block, or of a part of one, are zero. */
  public static boolean isZero(MemorySegment bytes) {
    return MemorySegment.mismatch(bytes, 0, bytes.byteSize(), ZEROS, 0, bytes.byteSize()) < 0;
  }

  Kind kindOf(int block) {
    if (zeros.get(block)) {
      return Kind.ZEROS;
    }
    return data.get(block) ? Kind.DATA : Kind.UNKNOWN;
  }

  ZeroBlockBitmap with(int block, Kind kind) {
    if (kindOf(block) == kind) {
      return this;
    }
    ZeroBlockBitmap changed = new ZeroBlockBitmap((BitSet) zeros.clone(), (BitSet) data.clone());
    changed.zeros.set(block, kind == Kind.ZEROS);
    changed.data.set(block, kind == Kind.DATA);
    return changed;
  }

  /** Forgets all blocks from this one on. */
  ZeroBlockBitmap truncate(int firstBlock) {
    return isEmpty()
        ? NONE
        : new ZeroBlockBitmap(zeros.get(0, firstBlock), data.get(0, firstBlock));
  }

  private boolean isEmpty() {
    return zeros.isEmpty() && data.isEmpty();
  }

  int encodedBytes() {
    return isEmpty() ? 0 : 2 + Math.ceilDiv(zeros.length(), 8) + Math.ceilDiv(data.length(), 8);
  }

  void encode(ByteBuffer out) {
    if (!isEmpty()) {
      putBitmap(out, zeros);
      putBitmap(out, data);
    }
  }

  static ZeroBlockBitmap decode(ByteBuffer in) {
    return in.hasRemaining() ? new ZeroBlockBitmap(getBitmap(in), getBitmap(in)) : NONE;
  }

  private static void putBitmap(ByteBuffer out, BitSet blocks) {
    byte[] bitmap = blocks.toByteArray();
    out.put((byte) bitmap.length).put(bitmap);
  }

  private static BitSet getBitmap(ByteBuffer in) {
    byte[] bitmap = new byte[Byte.toUnsignedInt(in.get())];
    in.get(bitmap);
    return BitSet.valueOf(bitmap);
  }
}
