package io.troupe.lsm.group;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Index;
import io.troupe.lsm.WriteBatch;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * A part of a snapshot: keys with their values, in the order of the group's ranges.
 *
 * <pre>
 * chunk: | (range u16, key length u16, value length u32, key, value)… |
 * </pre>
 */
final class SnapshotChunkFormat {

  private static final int OVERHEAD_BYTES = 8;

  private SnapshotChunkFormat() {}

  /** The encoded size of the entry at the cursor. */
  static long bytes(Cursor cursor) {
    return OVERHEAD_BYTES + cursor.keySegment().byteSize() + cursor.valueSegment().byteSize();
  }

  static void add(ByteArrayOutputStream chunk, int range, Cursor cursor) {
    byte[] key = cursor.key();
    byte[] value = cursor.value();
    var out = new DataOutputStream(chunk);
    try {
      out.writeShort(range);
      out.writeShort(key.length);
      out.writeInt(value.length);
      out.write(key);
      out.write(value);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // cannot happen with a byte array
    }
  }

  /**
   * Adds a chunk's keys and values to a batch.
   *
   * @param indices the index of each range, in order
   * @throws MalformedGroupDataException if the chunk is invalid for these ranges
   */
  static void decode(byte[] chunk, GroupRanges ranges, List<Index> indices, WriteBatch batch) {
    var checkedByteReader = new CheckedByteReader("chunk", chunk);
    while (checkedByteReader.remaining() > 0) {
      int range = checkedByteReader.u16();
      if (range >= ranges.ranges().size()) {
        throw checkedByteReader.malformed(
            "invalid key range number " + range + " of " + ranges.ranges().size());
      }
      int keyLength = checkedByteReader.u16();
      int valueLength = checkedByteReader.length();
      if (keyLength < 1
          || keyLength > WriteBatch.MAX_KEY_BYTES
          || valueLength > WriteBatch.MAX_VALUE_BYTES) {
        throw checkedByteReader.malformed(
            "invalid lengths: key of " + keyLength + ", value of " + valueLength + " bytes");
      }
      byte[] key = checkedByteReader.bytes(keyLength);
      if (!ranges.ranges().get(range).range().contains(key)) {
        throw checkedByteReader.malformed("key outside range " + range);
      }
      batch.put(indices.get(range), key, checkedByteReader.bytes(valueLength));
    }
  }
}
