package io.troupe.lsm.table;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a block's entries in both directions, reassembling keys in a buffer. Reusable for
 * other blocks. Not thread-safe.
 */
final class SstableBlockIterator {

  private static final int INTERVAL = SstableFormat.RESTART_INTERVAL;
  private static final VarHandle KEY_LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /** An eight-byte read at the start of an entry stays within the block; see {@link #copy}. */
  private static final ValueLayout.OfLong HEADER =
      ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

  private @Nullable SstableBlock block;
  private MemorySegment bytes = MemorySegment.NULL;
  private int count;

  /** Offset of the next entry. */
  private int at;

  /** Index of the current entry: -1 before the first, {@link #count} after the last. */
  private int number;

  private long restartSequence;

  // the current entry
  private byte[] key = new byte[64];
  private int keyLength;
  private long sequence;
  private byte kind;
  private int valueOffset;
  private int valueLength;

  /**
   * Takes ownership of a pinned block, releases the previous one, and moves before the first entry.
   */
  void attach(SstableBlock taken) {
    release();
    block = taken;
    bytes = taken.memory();
    count = taken.count();
    toStart();
  }

  /** Unpins the block. */
  void release() {
    SstableBlock held = block;
    if (held != null) {
      block = null;
      held.release();
    }
  }

  /** Moves before the first entry. */
  void toStart() {
    at = block().start();
    number = -1;
  }

  /** Moves after the last entry. */
  void toEnd() {
    number = count;
  }

  /**
   * Moves to the first entry at or after a version. If there is none, moves to the end and returns
   * false.
   */
  boolean seek(byte[] target, long targetSequence) {
    number = block().firstFrom(target, targetSequence);
    if (number == count) {
      return false;
    }
    decodeCurrent();
    return true;
  }

  boolean next() {
    if (number + 1 >= count) {
      number = count;
      return false;
    }
    number++;
    at = decodeAt(at, number % INTERVAL == 0);
    return true;
  }

  boolean previous() {
    if (number <= 0) {
      toStart();
      return false;
    }
    number--;
    decodeCurrent();
    return true;
  }

  /** Decodes the current entry regardless of the previous position. */
  private void decodeCurrent() {
    SstableBlock taken = block();
    int entriesSinceRestart = number % INTERVAL;
    at = decodeAt(taken.entry(number - entriesSinceRestart), true);
    if (entriesSinceRestart != 0) {
      at = decodeAt(taken.entry(number), false);
    }
  }

  byte[] key() {
    return key;
  }

  int keyLength() {
    return keyLength;
  }

  long sequence() {
    return sequence;
  }

  byte kind() {
    return kind;
  }

  MemorySegment memory() {
    return bytes;
  }

  int valueOffset() {
    return valueOffset;
  }

  int valueLength() {
    return valueLength;
  }

  /** Returns the index of the current entry. */
  int number() {
    return number;
  }

  SstableBlock block() {
    SstableBlock taken = block;
    if (taken == null) {
      throw new IllegalStateException("the iterator has no table block to read");
    }
    return taken;
  }

  /**
   * Decodes an entry and returns the next one's offset. The buffer must hold the key of the restart
   * entry or of an entry in between, which shares at least as long a prefix with the restart key.
   */
  private int decodeAt(int entry, boolean isRestart) {
    // Fast path: decode the header from one load, without branches, if the key lengths take one
    // byte each and the value length and tag at most two.
    long header = bytes.get(HEADER, entry);
    long longer = (header >>> 23) & 1;
    long length = ((header >>> 16) & 0x7f) | ((header >>> 17) & 0x3f80 & -longer);
    long behind = header >>> (24 + (longer << 3));
    long more = (behind >>> 7) & 1;
    if ((header & 0x8080) != 0 || ((longer & (header >>> 31)) | (more & (behind >>> 15))) != 0) {
      return decodeLong(entry, isRestart);
    }
    long tag = (behind & 0x7f) | ((behind >>> 1) & 0x3f80 & -more);
    int shared = (int) header & 0x7f;
    int rest = (int) (header >>> 8) & 0x7f;
    return setCurrent(
        entry + 4 + (int) (longer + more), shared, rest, (int) length, tag, isRestart);
  }

  private int decodeLong(int entry, boolean isRestart) {
    MemorySegment from = bytes;
    int i = entry;
    int shared = from.get(ValueLayout.JAVA_BYTE, i++);
    if (shared < 0) {
      shared = SstableEntryDecoder.varint(from, i, shared);
      i += SstableEntryDecoder.varintBytes(shared) - 1;
    }
    int rest = from.get(ValueLayout.JAVA_BYTE, i++);
    if (rest < 0) {
      rest = SstableEntryDecoder.varint(from, i, rest);
      i += SstableEntryDecoder.varintBytes(rest) - 1;
    }
    int length = from.get(ValueLayout.JAVA_BYTE, i++);
    if (length < 0) {
      length = SstableEntryDecoder.varint(from, i, length);
      i += SstableEntryDecoder.varintBytes(length) - 1;
    }
    long tag = from.get(ValueLayout.JAVA_BYTE, i++);
    if (tag < 0) {
      tag &= 0x7f;
      for (int shift = 7; ; shift += 7) {
        byte more = from.get(ValueLayout.JAVA_BYTE, i++);
        tag |= (more & 0x7fL) << shift;
        if (more >= 0) {
          break;
        }
      }
    }
    return setCurrent(i, shared, rest, length, tag, isRestart);
  }

  /** Sets the current entry from a decoded header. {@code i} is the offset of the key suffix. */
  private int setCurrent(int i, int shared, int rest, int length, long tag, boolean isRestart) {
    long step = tag >>> 2;
    if (isRestart) {
      restartSequence = step;
      sequence = step;
    } else {
      sequence = restartSequence + ((step >>> 1) ^ -(step & 1));
    }
    kind = (byte) (tag & 3);
    keyLength = shared + rest;
    if (key.length < keyLength + 8) {
      key = Arrays.copyOf(key, 2 * keyLength + 8);
    }
    copy(bytes, i, key, shared, rest);
    valueOffset = i + rest;
    valueLength = length;
    return valueOffset + length;
  }

  /**
   * Copies in eight-byte steps, overrunning by up to seven bytes. That is safe because at least
   * seven bytes follow every key in a block, and the buffer has spare capacity.
   */
  private static void copy(MemorySegment from, int offset, byte[] to, int start, int length) {
    if (length > 64) {
      MemorySegment.copy(from, ValueLayout.JAVA_BYTE, offset, to, start, length);
      return;
    }
    for (int i = 0; i < length; i += 8) {
      KEY_LONG.set(to, start + i, from.get(SstableEntryDecoder.LONG, offset + i));
    }
  }
}
