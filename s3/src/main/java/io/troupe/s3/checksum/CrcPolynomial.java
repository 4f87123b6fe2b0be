package io.troupe.s3.checksum;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Arithmetic modulo the polynomial of a bit-reversed CRC, in which the highest bit stands for 1.
 *
 * @param bits 32 or 64
 */
record CrcPolynomial(long reversed, int bits) {
  /** Returns the CRC of two concatenated byte strings, given the CRC of each. */
  long concatenate(long first, long second, long secondBytes) {
    long shifted = first;
    long power = 1L << (bits - 1 - Byte.SIZE);
    for (long rest = secondBytes; rest != 0; rest >>>= 1) {
      if ((rest & 1) != 0) {
        shifted = multiply(shifted, power);
      }
      power = multiply(power, power);
    }
    return shifted ^ second;
  }

  private long multiply(long a, long b) {
    long product = 0;
    long term = b;
    for (int bit = bits - 1; bit >= 0; bit--) {
      product ^= -((a >>> bit) & 1) & term;
      term = (term >>> 1) ^ (-(term & 1) & reversed);
    }
    return product;
  }

  byte[] toBytes(long crc) {
    byte[] all = ByteBuffer.allocate(Long.BYTES).putLong(crc).array();
    return Arrays.copyOfRange(all, Long.BYTES - bits / Byte.SIZE, Long.BYTES);
  }
}
