package io.troupe.lsm.entry;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * The order of entries: keys as unsigned bytes ascending, then sequence numbers descending, so that
 * the newest version comes first.
 */
public final class InternalKeyOrder {

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private InternalKeyOrder() {}

  /** Compares two versions. */
  public static int compare(byte[] a, long aSequence, byte[] b, long bSequence) {
    return compare(a, a.length, aSequence, b, b.length, bSequence);
  }

  /** Compares two versions whose keys are the leading bytes of arrays. */
  public static int compare(
      byte[] a, int aLength, long aSequence, byte[] b, int bLength, long bSequence) {
    int order = Arrays.compareUnsigned(a, 0, aLength, b, 0, bLength);
    return order != 0 ? order : Long.compare(bSequence, aSequence);
  }

  /** Whether two keys, given as the leading bytes of arrays, are equal. */
  public static boolean same(byte[] a, int aLength, byte[] b, int bLength) {
    if (aLength != bLength) {
      return false;
    }
    int tail = aLength - Long.BYTES; // adjacent keys usually differ at the end
    return (tail < 0 || (long) LONG.get(a, tail) == (long) LONG.get(b, tail))
        && Arrays.equals(a, 0, aLength, b, 0, bLength);
  }

  /** Returns the smallest key greater than the first {@code length} bytes of the array. */
  public static byte[] successor(byte[] key, int length) {
    byte[] next = new byte[length + 1];
    System.arraycopy(key, 0, next, 0, length);
    return next;
  }

  /**
   * Returns the first eight bytes, zero-padded. Unequal prefixes, compared unsigned, order their
   * keys.
   */
  public static long prefix(byte[] key) {
    return prefix(key, key.length);
  }

  /** Like {@link #prefix(byte[])}, for the first {@code length} bytes of the array. */
  public static long prefix(byte[] key, int length) {
    return prefix(key, 0, length);
  }

  /** Returns the second eight bytes, zero-padded, which break ties between equal prefixes. */
  public static long second(byte[] key, int length) {
    return length <= Long.BYTES ? 0 : prefix(key, Long.BYTES, length - Long.BYTES);
  }

  /** Like {@link #prefix(byte[])}, for a slice of the array. */
  public static long prefix(byte[] key, int from, int length) {
    if (length >= Long.BYTES) {
      return (long) LONG.get(key, from);
    }
    long prefix = 0;
    for (int i = 0; i < length; i++) {
      prefix |= (key[from + i] & 0xffL) << (56 - 8 * i);
    }
    return prefix;
  }
}
