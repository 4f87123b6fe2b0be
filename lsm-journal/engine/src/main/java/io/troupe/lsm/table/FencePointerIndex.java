package io.troupe.lsm.table;

import io.troupe.lsm.entry.InternalKeyOrder;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A table's top-level index, the <em>fence</em>, which is its only index that stays in memory. For
 * each part it has an upper-bound version, that key's first eight bytes for fast search, and the
 * locations of the filter and index block.
 */
final class FencePointerIndex {

  private static final int POINTER_BYTES = 34; // excluding the key

  private final long[] prefixes;
  private final byte[][] keys;
  private final long[] sequences;
  private final long[] filterOffsets;
  private final int[] filterLengths;
  private final long[] indexOffsets;
  private final int[] indexLengths;

  private FencePointerIndex(int count) {
    this.prefixes = new long[count];
    this.keys = new byte[count][];
    this.sequences = new long[count];
    this.filterOffsets = new long[count];
    this.filterLengths = new int[count];
    this.indexOffsets = new long[count];
    this.indexLengths = new int[count];
  }

  /** Collects the fence of a table that is being written. */
  static final class Builder {
    private record FencePointer(
        long filterOffset,
        int filterLength,
        long indexOffset,
        int indexLength,
        byte[] lastKey,
        long lastSequence) {}

    private final List<FencePointer> pointers = new ArrayList<>();
    private int bytes = 4;

    void add(
        long filterOffset,
        int filterLength,
        long indexOffset,
        int indexLength,
        byte[] lastKey,
        long lastSequence) {
      pointers.add(
          new FencePointer(
              filterOffset, filterLength, indexOffset, indexLength, lastKey, lastSequence));
      bytes += POINTER_BYTES + lastKey.length;
    }

    byte[] encode() {
      ByteBuffer fence = ByteBuffer.allocate(bytes);
      fence.putInt(pointers.size());
      for (FencePointer fencePointer : pointers) {
        fence.putLong(fencePointer.filterOffset()).putInt(fencePointer.filterLength());
        fence.putLong(fencePointer.indexOffset()).putInt(fencePointer.indexLength());
        fence.putLong(fencePointer.lastSequence());
        fence.putShort((short) fencePointer.lastKey().length).put(fencePointer.lastKey());
      }
      return fence.array();
    }
  }

  /**
   * Decodes a fence.
   *
   * @throws BufferUnderflowException if the bytes are not a fence; repair tries arbitrary sections
   */
  static FencePointerIndex decode(ByteBuffer fence) {
    int count = fence.getInt();
    if (count < 0 || count > fence.remaining() / POINTER_BYTES) {
      throw new BufferUnderflowException();
    }
    var decoded = new FencePointerIndex(count);
    for (int i = 0; i < decoded.keys.length; i++) {
      decoded.filterOffsets[i] = fence.getLong();
      decoded.filterLengths[i] = fence.getInt();
      decoded.indexOffsets[i] = fence.getLong();
      decoded.indexLengths[i] = fence.getInt();
      decoded.sequences[i] = fence.getLong();
      decoded.keys[i] = new byte[Short.toUnsignedInt(fence.getShort())];
      fence.get(decoded.keys[i]);
      decoded.prefixes[i] = InternalKeyOrder.prefix(decoded.keys[i]);
    }
    return decoded;
  }

  int parts() {
    return keys.length;
  }

  /** Returns a part's separator: its last key, or a key between that and the next part's first. */
  byte[] key(int part) {
    return keys[part];
  }

  long filterOffset(int part) {
    return filterOffsets[part];
  }

  int filterLength(int part) {
    return filterLengths[part];
  }

  long indexOffset(int part) {
    return indexOffsets[part];
  }

  int indexLength(int part) {
    return indexLengths[part];
  }

  /**
   * Returns the part with the first version at or after the given one, or {@link #parts} if there
   * is none.
   */
  int find(byte[] key, long sequence) {
    return find(key, key.length, sequence);
  }

  /** Like {@link #find(byte[], long)}, for the first {@code keyLength} bytes of the array. */
  int find(byte[] key, int keyLength, long sequence) {
    long prefix = InternalKeyOrder.prefix(key, keyLength);
    int low = 0;
    int high = keys.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      int order = Long.compareUnsigned(prefixes[middle], prefix);
      if (order == 0) {
        order = Arrays.compareUnsigned(keys[middle], 0, keys[middle].length, key, 0, keyLength);
        if (order == 0) {
          order = Long.compare(sequence, sequences[middle]);
        }
      }
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
