package io.troupe.osd.store;

import io.troupe.osd.store.MigrationBlockReader.Kind;
import io.troupe.osd.store.MigrationBlockReader.Range;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Blocks of a file's preserved versions that a migration sends in one write. It may be read by
 * another thread, like a {@link MigrationBlockReader}.
 *
 * <pre>
 *   each version: | object (i64) | snapshot (i32) | ranges (u16) |
 *   each range:   | kind (u8) | first block (u16) | blocks (u16) | their bytes, if they are data |
 * </pre>
 */
public final class VersionTransfer implements MigrationPayload {
  private static final int BLOCK = BlockMap.BLOCK_BYTES;

  /** With both limits the encoded form is below 1 MiB, and the target's commit fits a proposal. */
  public static final int MAX_DATA_BLOCKS = 224;

  public static final int MAX_VERSIONS = 64;
  private static final int VERSION_BYTES = 14;
  private static final int RANGE_BYTES = 5;
  private static final List<Kind> KINDS = List.of(Kind.DATA, Kind.HOLE, Kind.LOST);

  private final Map<VersionId, MigrationBlockReader> readers = new LinkedHashMap<>();
  private final Map<VersionId, BitSet> taken = new LinkedHashMap<>();
  private int dataBlocks;
  private int ranges;

  VersionTransfer() {}

  boolean isFull() {
    return dataBlocks == MAX_DATA_BLOCKS || taken.size() == MAX_VERSIONS;
  }

  /**
   * Takes as many of the wanted blocks as fit. Those that the version no longer has count as taken.
   */
  void add(ChecksummedBlockIo io, PreservedVersion version, BitSet wanted) {
    BitSet some = new BitSet();
    for (int b = wanted.nextSetBit(0);
        b >= 0 && dataBlocks < MAX_DATA_BLOCKS;
        b = wanted.nextSetBit(b + 1)) {
      some.set(b);
      dataBlocks += version.map().isHole(b) ? 0 : 1;
    }
    taken.put(version.id(), (BitSet) some.clone());
    some.and(version.covered());
    ranges += some.cardinality();
    readers.put(
        version.id(),
        new MigrationBlockReader(io, version.id().object(), version.map(), Optional.of(some)));
  }

  /** Returns the blocks that need no further transfer once this one has succeeded. */
  public Map<VersionId, BitSet> taken() {
    return taken;
  }

  @Override
  public int sizeBytes() {
    return readers.size() * VERSION_BYTES + ranges * RANGE_BYTES + dataBlocks * BLOCK;
  }

  @Override
  public List<Range> read(MemorySegment memory) throws ObjectStoreException {
    ByteBuffer out = memory.asByteBuffer();
    try (Arena arena = Arena.ofShared()) {
      MemorySegment scratch = arena.allocate((long) BlockMap.MAX_BLOCKS * BLOCK, BLOCK);
      for (Map.Entry<VersionId, MigrationBlockReader> version : readers.entrySet()) {
        List<Range> read = version.getValue().read(scratch);
        out.putLong(version.getKey().object())
            .putInt(version.getKey().snapshot())
            .putShort((short) read.size());
        for (Range range : read) {
          out.put((byte) KINDS.indexOf(range.kind()))
              .putShort((short) (range.offset() / BLOCK))
              .putShort((short) (range.bytes().byteSize() / BLOCK));
          if (range.kind() == Kind.DATA) {
            out.put(range.bytes().asByteBuffer());
          }
        }
      }
    }
    return List.of(new Range(Kind.VERSIONS, 0, memory.asSlice(0, out.position())));
  }

  /** Decodes a transfer. All data is in inline blocks of the result. */
  static List<PreservedVersion> decode(MemorySegment payload) {
    ByteBuffer in = payload.asByteBuffer();
    List<PreservedVersion> versions = new ArrayList<>();
    byte[] block = new byte[BLOCK];
    while (in.hasRemaining()) {
      PreservedVersion version = PreservedVersion.empty(new VersionId(in.getLong(), in.getInt()));
      for (int left = in.getShort(); left > 0; left--) {
        Kind kind = KINDS.get(in.get());
        int first = in.getShort();
        int end = first + in.getShort();
        version.covered().set(first, end);
        for (int b = first; b < end; b++) {
          if (kind == Kind.LOST) {
            version.map().markLost(b);
          } else if (kind == Kind.DATA) {
            in.get(block);
            byte[] bytes = InlineBlockCodec.trimTrailingZeros(block, BLOCK);
            version.map().setInline(b, bytes, ChecksummedBlockIo.checksum(bytes));
          }
        }
      }
      versions.add(version);
    }
    return versions;
  }
}
