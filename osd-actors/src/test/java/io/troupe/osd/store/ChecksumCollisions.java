package io.troupe.osd.store;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;

/** Makes blocks of data that have the same CRC32C as a block of zeros. */
final class ChecksumCollisions {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;
  private static final int BODY = BLOCK - Integer.BYTES;

  private ChecksumCollisions() {}

  /** Replaces the last four bytes of a block so that it has the checksum of zeros. */
  static void collideWithZeros(byte[] bytes, int block) {
    // A CRC is affine: this difference is the CRC without initial value and final inversion.
    int trailer = crc(bytes, block * BLOCK, BODY) ^ crc(new byte[BODY], 0, BODY);
    ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).putInt(block * BLOCK + BODY, trailer);
    if (crc(bytes, block * BLOCK, BLOCK) != crc(new byte[BLOCK], 0, BLOCK)) {
      throw new AssertionError("the block does not have the checksum of zeros");
    }
  }

  /**
   * Turns some blocks of random data into zeros, and some into collisions. A disk that lacks such a
   * block still passes its checksum.
   */
  static void sprinkle(byte[] bytes) {
    for (int b = 0; b < bytes.length / BLOCK; b++) {
      int dice = bytes[b * BLOCK] & 31;
      if (dice == 0) {
        Arrays.fill(bytes, b * BLOCK, (b + 1) * BLOCK, (byte) 0);
      } else if (dice < 3) {
        collideWithZeros(bytes, b);
      }
    }
  }

  private static int crc(byte[] bytes, int from, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, from, length);
    return (int) crc.getValue();
  }
}
