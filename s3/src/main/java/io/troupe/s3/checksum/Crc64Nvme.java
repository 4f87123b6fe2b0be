package io.troupe.s3.checksum;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** CRC-64/NVME, computed eight bytes at a time. */
final class Crc64Nvme implements java.util.zip.Checksum {
  /** Bit-reversed. */
  static final long POLYNOMIAL = 0x9a6c9329ac4bc9b5L;

  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  /** Entry {@code 256 * n + b} is the CRC of the byte b followed by n zeros. */
  private static final long[] TABLE = table();

  private long state = -1;

  private static long[] table() {
    long[] table = new long[8 * 256];
    for (int i = 0; i < table.length; i++) {
      long crc = i < 256 ? i : table[i - 256];
      for (int bit = 0; bit < 8; bit++) {
        crc = (crc >>> 1) ^ (-(crc & 1) & POLYNOMIAL);
      }
      table[i] = crc;
    }
    return table;
  }

  @Override
  public void update(int b) {
    state = (state >>> 8) ^ TABLE[(int) (state ^ b) & 0xff];
  }

  @Override
  public void update(byte[] bytes, int offset, int length) {
    int at = offset;
    for (; at + Long.BYTES <= offset + length; at += Long.BYTES) {
      long word = state ^ (long) LONGS.get(bytes, at);
      long next = 0;
      for (int i = 0; i < Long.BYTES; i++) {
        next ^= TABLE[256 * (7 - i) + ((int) (word >>> (8 * i)) & 0xff)];
      }
      state = next;
    }
    for (; at < offset + length; at++) {
      update(bytes[at]);
    }
  }

  @Override
  public long getValue() {
    return ~state;
  }

  @Override
  public void reset() {
    state = -1;
  }
}
