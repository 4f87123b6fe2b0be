package io.troupe.lsm.wal;

import io.troupe.lsm.range.RangeTombstone;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;

/**
 * Encodes the operations of a batch, and iterates over them in place. A batch is encoded once, as
 * it is filled; the log, the memtables, recovery and tails all use those bytes. Allocates nothing
 * per operation. Not thread-safe.
 *
 * <pre>
 * operation: 0           4         5                7                  11
 *            | index u32 | kind u8 | key length u16 | value length u32 | key | value |
 * </pre>
 *
 * <p>The kind is one of {@link io.troupe.lsm.entry.LsmEntryType} or {@link #DELETE_RANGE}. For a
 * range delete, the key is the inclusive start and the value the exclusive end.
 */
public final class WriteBatchCodec {

  /** Size of an operation's header. */
  public static final int OVERHEAD_BYTES = 11;

  /** Kind of an operation that deletes a range of keys. */
  public static final byte DELETE_RANGE = 65;

  private static final int KIND = 4;
  private static final int KEY_LENGTH = 5;
  private static final int VALUE_LENGTH = 7;

  private static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle SHORT =
      MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.BIG_ENDIAN);

  private byte[] bytes = new byte[0];
  private int at;
  private int left;
  private int position;

  /**
   * Encodes an operation into an array with sufficient space.
   *
   * @return the offset after the operation
   */
  public static int write(byte[] to, int at, int index, byte kind, byte[] key, byte[] value) {
    return write(to, at, index, kind, key, value, 0, value.length);
  }

  /** Encodes an operation whose value is a part of an array, and returns its end. */
  public static int write(
      byte[] to, int at, int index, byte kind, byte[] key, byte[] array, int from, int length) {
    INT.set(to, at, index);
    to[at + KIND] = kind;
    SHORT.set(to, at + KEY_LENGTH, (short) key.length);
    INT.set(to, at + VALUE_LENGTH, length);
    System.arraycopy(key, 0, to, at + OVERHEAD_BYTES, key.length);
    System.arraycopy(array, from, to, at + OVERHEAD_BYTES + key.length, length);
    return at + OVERHEAD_BYTES + key.length + length;
  }

  /** Positions this iterator before the first of {@code count} operations in a verified array. */
  public WriteBatchCodec over(byte[] array, int from, int count) {
    bytes = array;
    position = from;
    left = count;
    return this;
  }

  /** Advances to the next operation, or returns false at the end. */
  public boolean next() {
    if (left == 0) {
      return false;
    }
    left--;
    at = position;
    position = valueAt() + valueLength();
    return true;
  }

  public int index() {
    return (int) INT.get(bytes, at);
  }

  public byte kind() {
    return bytes[at + KIND];
  }

  /** The array that has key and value. Not to be modified. */
  public byte[] array() {
    return bytes;
  }

  public int keyAt() {
    return at + OVERHEAD_BYTES;
  }

  public int keyLength() {
    return (short) SHORT.get(bytes, at + KEY_LENGTH) & 0xffff;
  }

  public int valueAt() {
    return at + OVERHEAD_BYTES + keyLength();
  }

  public int valueLength() {
    return (int) INT.get(bytes, at + VALUE_LENGTH);
  }

  /** Decodes the current {@link #DELETE_RANGE} operation. */
  public RangeTombstone rangeTombstone(long sequence) {
    return new RangeTombstone(
        Arrays.copyOfRange(bytes, keyAt(), keyAt() + keyLength()),
        Arrays.copyOfRange(bytes, valueAt(), valueAt() + valueLength()),
        sequence);
  }

  /** Returns the current operation's start offset. */
  public int start() {
    return at;
  }

  /** Returns the current operation's end offset. */
  public int end() {
    return position;
  }
}
