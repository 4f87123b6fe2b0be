package io.troupe.lsm.table;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Decodes varints and compares keys in the entries of a {@link SstableBlock}. */
final class SstableEntryDecoder {

  static final ValueLayout.OfLong LONG =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
  private static final VarHandle KEY_LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private SstableEntryDecoder() {}

  static int skipVarint(MemorySegment bytes, int at) {
    int i = at;
    while (bytes.get(ValueLayout.JAVA_BYTE, i++) < 0) {
      // the continuation bit is set
    }
    return i;
  }

  /**
   * Returns the length of the common prefix of the bytes at {@code at} and the key from index
   * {@code from}.
   */
  static int mismatch(MemorySegment bytes, int at, int length, byte[] key, int from) {
    int common = Math.min(length, key.length - from);
    int i = 0;
    for (; i + 8 <= common; i += 8) {
      long differing = bytes.get(LONG, at + i) ^ (long) KEY_LONG.get(key, from + i);
      if (differing != 0) {
        return i + (Long.numberOfLeadingZeros(differing) >>> 3);
      }
    }
    for (; i < common; i++) {
      if (bytes.get(ValueLayout.JAVA_BYTE, at + i) != key[from + i]) {
        return i;
      }
    }
    return common;
  }

  /** Decodes a multi-byte varint whose first byte has already been read. */
  static int varint(MemorySegment bytes, int at, int first) {
    int value = first & 0x7f;
    int i = at;
    for (int shift = 7; ; shift += 7) {
      byte more = bytes.get(ValueLayout.JAVA_BYTE, i++);
      value |= (more & 0x7f) << shift;
      if (more >= 0) {
        return value;
      }
    }
  }

  static long longVarint(MemorySegment bytes, int at) {
    long value = 0;
    int i = at;
    for (int shift = 0; ; shift += 7) {
      byte more = bytes.get(ValueLayout.JAVA_BYTE, i++);
      value |= (more & 0x7fL) << shift;
      if (more >= 0) {
        return value;
      }
    }
  }

  /** How many bytes a number takes as a varint. */
  static int varintBytes(int value) {
    return (38 - Integer.numberOfLeadingZeros(value | 1)) / 7;
  }
}
