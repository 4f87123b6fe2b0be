package io.troupe.lsm.table;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes sorted entries as one block (see {@link SstableFormat}). Reusable after {@link #clear}.
 */
final class SstableBlockBuilder {

  /** Maximum size of an entry's four varints. */
  private static final int MAX_HEADER_BYTES = 25;

  /** Larger buffers are dropped by {@link #clear}. */
  private static final int MAX_RETAINED_BYTES = 1 << 18;

  private byte[] bytes = new byte[8 << 10];
  private int position;
  private final boolean tagged;
  private int[] offsets = new int[64];
  private byte[] tags = new byte[64];
  private int count;
  private byte[] restartKey = new byte[64];
  private int restartKeyLength;
  private long restartSequence;

  /**
   * Creates a builder.
   *
   * @param tagged whether to store a hash tag per entry for point lookups
   */
  SstableBlockBuilder(boolean tagged) {
    this.tagged = tagged;
  }

  void add(
      byte[] key,
      int keyLength,
      long hash,
      long sequence,
      byte kind,
      MemorySegment value,
      long valueOffset,
      int valueLength) {
    ensure(MAX_HEADER_BYTES + keyLength + valueLength);
    if (count == offsets.length) {
      offsets = Arrays.copyOf(offsets, 2 * count);
      tags = Arrays.copyOf(tags, 2 * count);
    }
    offsets[count] = position;
    tags[count] = SstableFormat.tag(hash);
    int shared = 0;
    long tag = sequence;
    if (count % SstableFormat.RESTART_INTERVAL == 0) {
      if (restartKey.length < keyLength) {
        restartKey = new byte[2 * keyLength];
      }
      System.arraycopy(key, 0, restartKey, 0, keyLength);
      restartKeyLength = keyLength;
      restartSequence = sequence;
    } else {
      int mismatch = Arrays.mismatch(restartKey, 0, restartKeyLength, key, 0, keyLength);
      shared = mismatch < 0 ? keyLength : mismatch;
      long step = sequence - restartSequence;
      tag = (step << 1) ^ (step >> 63);
    }
    int rest = keyLength - shared;
    varint(shared);
    varint(rest);
    varint(valueLength);
    varint((tag << 2) | kind);
    System.arraycopy(key, shared, bytes, position, rest);
    position += rest;
    MemorySegment.copy(value, ValueLayout.JAVA_BYTE, valueOffset, bytes, position, valueLength);
    position += valueLength;
    count++;
  }

  boolean isEmpty() {
    return count == 0;
  }

  int count() {
    return count;
  }

  /** Returns the body's encoded length. */
  int length() {
    return position + ((isWide() ? 4 : 2) + (tagged ? 1 : 0)) * count + 4;
  }

  private boolean isWide() {
    return position > 0xffff;
  }

  /** Returns an upper bound on an entry's size, unless it causes a switch to wide offsets. */
  static int maxEntryBytes(int keyLength, int valueLength) {
    return MAX_HEADER_BYTES + 5 + keyLength + valueLength;
  }

  /** Appends the trailer, and returns an array whose first {@link #length} bytes are the body. */
  byte[] finish() {
    int length = length();
    ensure(length - position);
    ByteBuffer end = ByteBuffer.wrap(bytes, position, length - position);
    boolean wide = isWide();
    for (int i = 0; i < count; i++) {
      if (wide) {
        end.putInt(offsets[i]);
      } else {
        end.putShort((short) offsets[i]);
      }
    }
    if (tagged) {
      end.put(tags, 0, count);
    }
    end.putInt(
        count | (tagged ? SstableFormat.BLOCK_TAGGED : 0) | (wide ? SstableFormat.BLOCK_WIDE : 0));
    return bytes;
  }

  void clear() {
    if (bytes.length > MAX_RETAINED_BYTES) {
      bytes = new byte[8 << 10];
    }
    position = 0;
    count = 0;
  }

  private void ensure(int more) {
    if (bytes.length - position < more) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, position + more));
    }
  }

  private void varint(long value) {
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      bytes[position++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[position++] = (byte) rest;
  }
}
