package io.troupe.osd.store;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.Stream;

/**
 * The blocks of one object that have changed since a snapshot, with their contents at that
 * snapshot. No other record refers to these blocks. Not thread-safe.
 *
 * <pre>
 *   | format 5 (u8) | length (u8) | bitmap of the covered blocks | a {@link BlockMap} record |
 * </pre>
 *
 * @param covered the blocks that this version determines; those that the map lacks were holes
 */
record PreservedVersion(VersionId id, BitSet covered, BlockMap map) {
  static final byte FORMAT = 5;

  /**
   * No file has this object. A version of it says that the holes of its snapshots may be objects
   * that the index has lost.
   */
  static final long POSSIBLE_LOSS = Long.MAX_VALUE - 1;

  /**
   * No file has this object either. A version of it says that the file was deleted before all later
   * snapshots.
   */
  static final long LAST_SNAPSHOT = Long.MAX_VALUE - 2;

  static PreservedVersion empty(VersionId id) {
    return new PreservedVersion(id, new BitSet(), BlockMap.create(0));
  }

  /** Returns the blocks that any of the versions cover. */
  static BitSet coveredBy(Stream<PreservedVersion> versions) {
    BitSet all = new BitSet();
    versions.forEach(v -> all.or(v.covered));
    return all;
  }

  /** Returns the covered blocks that are not holes. */
  BitSet allocated() {
    BitSet blocks = new BitSet();
    covered.stream().filter(b -> !map.isHole(b)).forEach(blocks::set);
    return blocks;
  }

  byte[] encode() {
    byte[] bitmap = covered.toByteArray();
    byte[] blocks = map.encode(false);
    return ByteBuffer.allocate(2 + bitmap.length + blocks.length)
        .put(FORMAT)
        .put((byte) bitmap.length)
        .put(bitmap)
        .put(blocks)
        .array();
  }

  /** Decodes a version without the bytes of its inline blocks. */
  static PreservedVersion decode(VersionId id, byte[] value) {
    return new PreservedVersion(
        id, BitSet.valueOf(Arrays.copyOfRange(value, 2, 2 + value[1])), BlockMap.decode(value));
  }

  /** Advances the buffer to the block map, if it is at the start of a preserved version. */
  static void skipHeader(ByteBuffer record) {
    int at = record.position();
    if (record.get(at) == FORMAT) {
      record.position(at + 2 + record.get(at + 1));
    }
  }
}
