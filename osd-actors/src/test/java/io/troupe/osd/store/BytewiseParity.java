package io.troupe.osd.store;

import java.util.List;

/**
 * The parity of RAID6, computed byte by byte from its definition. It shares no code with the
 * product.
 */
public final class BytewiseParity {
  private static final byte[][] PRODUCTS = new byte[256][256];

  static {
    for (int a = 0; a < 256; a++) {
      for (int b = 0; b < 256; b++) {
        PRODUCTS[a][b] = (byte) multiply(a, b);
      }
    }
  }

  private BytewiseParity() {}

  /** Multiplies polynomials modulo x^8 + x^4 + x^3 + x^2 + 1. */
  private static int multiply(int a, int b) {
    int product = 0;
    for (int bit = 0; bit < 8; bit++) {
      product ^= (b >> bit & 1) * (a << bit);
    }
    for (int bit = 14; bit >= 8; bit--) {
      product ^= (product >> bit & 1) * (0b1_0001_1101 << (bit - 8));
    }
    return product;
  }

  /** Returns P for index 0, and Q for index 1. */
  public static byte[] of(List<byte[]> data, int index) {
    byte[] parity = new byte[data.getFirst().length];
    int factor = 1;
    for (byte[] shard : data) {
      byte[] products = PRODUCTS[factor];
      for (int i = 0; i < parity.length; i++) {
        parity[i] ^= products[shard[i] & 0xff];
      }
      factor = multiply(factor, 1 + index);
    }
    return parity;
  }
}
