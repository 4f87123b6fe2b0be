package io.troupe.osd.store;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The locations and checksums of one object's blocks; the value in the object index. Not
 * thread-safe.
 *
 * <pre>
 *   | format (u8) | runs (u16) | each: first block (u16) | blocks (u16) | segment (u32) | block in segment (u32) |
 *   |                                  CRC32C of each block (u32 each) |
 * </pre>
 *
 * <p>A block outside all runs is a hole and reads as zeros. Blocks are stored whole and padded with
 * zeros. Blocks in segment 0, which does not exist, are lost: they read as EIO until they are
 * completely overwritten.
 *
 * <p>Format 2 adds runs of inline blocks, with segment 0xFFFFFFFF. Their bytes are in an {@link
 * InlineBlockCodec} record, and their checksums cover those bytes. Format 3 adds, after the format
 * byte, the truncate epoch (i32) in which the object was created. It is used for truncated files,
 * so that {@link PendingTruncates} can identify the truncated objects. Format 4 is format 3 for a
 * staged object, in which each inline block has its own record (see {@link InlineDataPolicy}). In
 * all formats {@link ZeroBlockBitmap} may follow the runs. Format 5 is a {@link PreservedVersion},
 * which contains a map.
 */
final class BlockMap {
  static final int BLOCK_BYTES = 4096;
  private static final byte FORMAT = 1;
  private static final byte FORMAT_WITH_INLINE = 2;
  private static final byte FORMAT_WITH_EPOCH = 3;
  private static final byte FORMAT_STAGED = 4;
  private static final int INLINE_SEGMENT = -1;

  /** No segment has this number. It marks permanently lost blocks. */
  private static final int LOST_SEGMENT = 0;

  static final int MAX_BLOCKS = (1 << 20) / BLOCK_BYTES;
  private static final BlockExtentList NOTHING = new BlockExtentList();
  private static final long HOLE = -1;
  private static final long INLINE = Long.MIN_VALUE;
  private static final int HEADER_BYTES = 4 * 24;

  /** The heap overhead of a map node, an array header and a boxed key. */
  private static final int INLINE_HEADER_BYTES = 80;

  /** Whether bytes that were read from a segment are the block that was written. */
  enum Match {
    YES,
    NO,
    /** Zeros that fit the checksum, but the index cannot tell them from a missing block. */
    UNPROVEN
  }

  private long[] locations = new long[0];
  private int[] checksums = new int[0];
  private ZeroBlockBitmap zeroBlockBitmap = ZeroBlockBitmap.NONE;

  /**
   * The blocks allocated since the map was last sealed, which the durable index does not reference.
   */
  private boolean[] fresh = new boolean[0];

  /** The committed inline blocks that have moved to a segment unchanged. Absent for most maps. */
  private @Nullable BitSet relocated;

  /** Bytes of the inline blocks; arrays are never changed. */
  private Map<Integer, byte[]> inline = Map.of();

  /** The index may have a record of inline blocks that this map does not have any more. */
  private boolean mayHaveInlineRecord;

  /** Each inline block has a record of its own. Meaningless while no block is inline. */
  private boolean staged;

  /** Absent for most maps, which were never staged. */
  private @Nullable StagedBlockChanges stagedBlockChanges;

  /**
   * The truncate epoch in which the object was created. A write to a truncated object creates a new
   * one.
   */
  private int creationEpoch;

  /** The blocks of the truncated object that this one replaces, which is still in the index. */
  private BlockExtentList supersededBlocks = NOTHING;

  private Optional<ObjectStoreException> possibleLoss = Optional.empty();

  /** Returns the map of a new object. */
  static BlockMap create(int truncateEpoch) {
    BlockMap map = new BlockMap();
    map.creationEpoch = truncateEpoch;
    return map;
  }

  /** Returns the map of a new object that replaces a truncated one which is still in the index. */
  static BlockMap createReplacing(BlockMap truncated, int truncateEpoch) {
    BlockMap map = create(truncateEpoch);
    map.supersededBlocks = new BlockExtentList();
    truncated.addStoredTo(map.supersededBlocks);
    map.mayHaveInlineRecord = truncated.mayHaveInlineRecord;
    truncated.stagedRecords().stream().forEach(map::stagedRecordChanged);
    map.possibleLoss = truncated.possibleLoss; // the index may have lost a later write
    return map;
  }

  /** Records why a hole may hide data that the index has lost. */
  BlockMap withPossibleLoss(Optional<ObjectStoreException> why) {
    possibleLoss = why;
    return this;
  }

  /**
   * Must be called before a hole is read as zeros or the object is changed.
   *
   * @throws ObjectStoreException EIO if the index may have lost part of the object
   */
  void requireNoPossibleLoss() throws ObjectStoreException {
    if (possibleLoss.isPresent()) {
      throw possibleLoss.get();
    }
  }

  boolean isPossiblyIncomplete() {
    return possibleLoss.isPresent();
  }

  /**
   * Marks the leading blocks that are not in a segment as lost, and trusts the map from then on.
   */
  void resolvePossibleLoss(int blocks) {
    for (int b = 0; b < blocks; b++) {
      if (!isStored(b)) {
        markLost(b);
      }
    }
    possibleLoss = Optional.empty();
  }

  /** Marks the inline blocks as lost, because they may be stale. */
  void markInlineLost() {
    for (int b = 0; b < locations.length; b++) {
      if (isInline(b)) {
        markLost(b);
      }
    }
  }

  void markLost(int block) {
    set(block, location(LOST_SEGMENT, block), 0);
    fresh[block] = false;
  }

  boolean isLost(int block) {
    return isLost(location(block));
  }

  boolean hasLostBlocks() {
    for (long l : locations) {
      if (l != HOLE && l != INLINE && isLost(l)) {
        return true;
      }
    }
    return false;
  }

  private static boolean isLost(long location) {
    return segmentOf(location) == LOST_SEGMENT;
  }

  int creationEpoch() {
    return creationEpoch;
  }

  /** Whether the index has an object that this one is to replace. */
  boolean replacesTruncatedObject() {
    return supersededBlocks != NOTHING;
  }

  /** Returns, once, the blocks that the first commit of this map frees. */
  BlockExtentList takeSupersededBlocks() {
    BlockExtentList taken = supersededBlocks;
    supersededBlocks = NOTHING;
    return taken;
  }

  /** A location: segment in the upper, block in the lower 32 bits. */
  static long location(int segment, int block) {
    return ((long) segment << 32) | Integer.toUnsignedLong(block);
  }

  static int segmentOf(long location) {
    return (int) (location >>> 32);
  }

  static int blockOf(long location) {
    return (int) location;
  }

  int blocks() {
    return locations.length;
  }

  boolean isHole(int block) {
    return block >= locations.length || locations[block] == HOLE;
  }

  /** Whether the block is stored in the index. */
  boolean isInline(int block) {
    return location(block) == INLINE;
  }

  /** Whether the block is stored in a segment. */
  boolean isStored(int block) {
    long l = location(block);
    return l != HOLE && l != INLINE;
  }

  Map<Integer, byte[]> inlineBlocks() {
    return inline;
  }

  /** Returns an inline block's bytes, or empty if they are missing from the index. */
  Optional<byte[]> inlineBytes(int block) {
    return Optional.ofNullable(inline.get(block));
  }

  boolean mayHaveInlineRecord() {
    return mayHaveInlineRecord;
  }

  /** Whether there are inline blocks, and each of them has a record of its own. */
  boolean isStaged() {
    return staged && hasInline();
  }

  /** Gives each inline block a record of its own with the next commit. */
  void stage() {
    if (!staged) {
      staged = true;
      inline.keySet().forEach(this::stagedRecordChanged);
    }
  }

  /** The blocks whose staged record the next commit must write or delete. */
  BitSet changedStagedRecords() {
    return stagedBlockChanges == null ? new BitSet() : stagedBlockChanges.pending();
  }

  /** All blocks for which the index may have a staged record. */
  BitSet stagedRecords() {
    BitSet blocks = changedStagedRecords();
    for (int b = 0; staged && b < locations.length; b++) {
      if (isInline(b)) {
        blocks.set(b);
      }
    }
    return blocks;
  }

  private void stagedRecordChanged(int block) {
    if (stagedBlockChanges == null) {
      stagedBlockChanges = new StagedBlockChanges();
    }
    stagedBlockChanges.add(block);
  }

  /** Releases the bytes and the record of a block that is about to be replaced, if it is inline. */
  private void dropInline(int block) {
    if (locations[block] == INLINE) {
      if (!inline.isEmpty()) {
        inline.remove(block);
      }
      if (staged) {
        stagedRecordChanged(block);
      }
    }
  }

  long location(int block) {
    return block >= locations.length ? HOLE : locations[block];
  }

  int checksum(int block) {
    return checksums[block];
  }

  /** Checks the bytes that a segment returned for a block. */
  Match verify(int block, MemorySegment bytes) {
    if (ChecksummedBlockIo.checksum(bytes) != checksums[block]) {
      return Match.NO;
    }
    if (checksums[block] != ZeroBlockBitmap.CHECKSUM) {
      return Match.YES;
    }
    boolean isZero = ZeroBlockBitmap.isZero(bytes);
    return switch (zeroBlockBitmap.kindOf(block)) {
      case ZEROS -> isZero ? Match.YES : Match.NO;
      case DATA -> isZero ? Match.NO : Match.YES;
      case UNKNOWN -> isZero ? Match.UNPROVEN : Match.YES;
    };
  }

  /** Whether the block has the checksum of zeros, and is known to have other contents. */
  boolean onlyLooksLikeZeros(int block) {
    return hasChecksumOfZeros(block) && zeroBlockBitmap.kindOf(block) == ZeroBlockBitmap.Kind.DATA;
  }

  /** Whether a copy that lacks this block would pass its checksum. */
  boolean hasChecksumOfZeros(int block) {
    return checksums[block] == ZeroBlockBitmap.CHECKSUM;
  }

  /** Whether zeros in the place of this block would be {@link Match#UNPROVEN}. */
  boolean isAmbiguous(int block) {
    return hasChecksumOfZeros(block)
        && zeroBlockBitmap.kindOf(block) == ZeroBlockBitmap.Kind.UNKNOWN;
  }

  boolean isFresh(int block) {
    return block < fresh.length && fresh[block];
  }

  /** Whether the block is in a segment and no index references it. */
  boolean mayBeOverwritten(int block) {
    return isFresh(block) && isStored(block);
  }

  BlockMap copy() {
    BlockMap copy = new BlockMap();
    copy.locations = locations.clone();
    copy.checksums = checksums.clone();
    copy.zeroBlockBitmap = zeroBlockBitmap;
    copy.fresh = fresh.clone();
    copy.relocated = relocated == null ? null : (BitSet) relocated.clone();
    copy.inline = inline.isEmpty() ? inline : new TreeMap<>(inline);
    copy.mayHaveInlineRecord = mayHaveInlineRecord;
    copy.staged = staged;
    changedStagedRecords().stream().forEach(copy::stagedRecordChanged);
    copy.creationEpoch = creationEpoch;
    copy.supersededBlocks = supersededBlocks;
    copy.possibleLoss = possibleLoss;
    return copy;
  }

  /** Stores a block inline. The array must not change afterwards. */
  void setInline(int block, byte[] bytes, int checksum) {
    staged = isStaged();
    set(block, INLINE, checksum);
    if (staged) {
      stagedRecordChanged(block);
    }
    if (inline.isEmpty()) {
      inline = new TreeMap<>();
    }
    inline.put(block, bytes);
  }

  /** Records that these bytes of a whole block were written to a segment. */
  void setStored(int block, long location, MemorySegment bytes) {
    set(block, location, ChecksummedBlockIo.checksum(bytes));
    if (hasChecksumOfZeros(block)) {
      boolean isZero = ZeroBlockBitmap.isZero(bytes);
      zeroBlockBitmap =
          zeroBlockBitmap.with(
              block, isZero ? ZeroBlockBitmap.Kind.ZEROS : ZeroBlockBitmap.Kind.DATA);
    }
  }

  void set(int block, long location, int checksum) {
    if (block >= MAX_BLOCKS) {
      throw new IllegalArgumentException(
          "block " + block + " is out of range for an object of at most 1 MiB");
    }
    growTo(block + 1);
    dropInline(block);
    if (relocated != null) {
      relocated.clear(block);
    }
    locations[block] = location;
    checksums[block] = checksum;
    zeroBlockBitmap = zeroBlockBitmap.with(block, ZeroBlockBitmap.Kind.UNKNOWN);
    fresh[block] = true;
  }

  /** Records that a committed inline block was just {@linkplain #setStored stored} unchanged. */
  void markRelocated(int block) {
    if (relocated == null) {
      relocated = new BitSet();
    }
    relocated.set(block);
  }

  /** Whether a block reads as it does in the map that the index has for the same object. */
  boolean isUnchangedFrom(BlockMap committed, int block) {
    if (isHole(block) || committed.isHole(block)) {
      return isHole(block) && committed.isHole(block);
    }
    if (!committed.isInline(block)) {
      return location(block) == committed.location(block);
    }
    byte[] before = committed.inline.get(block);
    if (before == null || isInline(block)) {
      return isInline(block) && Arrays.equals(before, inline.get(block));
    }
    // The checksum rules out an inline write whose commit was refused before the block moved.
    return relocated != null
        && relocated.get(block)
        && checksums[block] == ChecksummedBlockIo.checksum(Arrays.copyOf(before, BLOCK_BYTES));
  }

  /** Makes a block refer to the same data as in another map. */
  void copyBlock(BlockMap from, int block) {
    if (from.isHole(block)) {
      makeHole(block);
      return;
    }
    byte[] bytes = from.inline.get(block);
    if (bytes != null) {
      setInline(block, bytes, from.checksums[block]);
    } else {
      set(block, from.locations[block], from.checksums[block]);
      zeroBlockBitmap = zeroBlockBitmap.with(block, from.zeroBlockBitmap.kindOf(block));
    }
    fresh[block] = false;
  }

  void makeHole(int block) {
    if (block < locations.length) {
      dropInline(block);
      locations[block] = HOLE;
      checksums[block] = 0;
      zeroBlockBitmap = zeroBlockBitmap.with(block, ZeroBlockBitmap.Kind.UNKNOWN);
      fresh[block] = false;
    }
  }

  /** Appends holes. Call it before setting many blocks, or each of them copies the arrays. */
  void growTo(int blocks) {
    int old = locations.length;
    if (blocks > old) {
      locations = Arrays.copyOf(locations, blocks);
      Arrays.fill(locations, old, blocks, HOLE);
      checksums = Arrays.copyOf(checksums, blocks);
      fresh = Arrays.copyOf(fresh, blocks);
    }
  }

  /** Makes a hole of all blocks from this one on. */
  void truncate(int firstBlock) {
    if (firstBlock < locations.length) {
      for (int b = firstBlock; b < locations.length; b++) {
        dropInline(b);
      }
      locations = Arrays.copyOf(locations, firstBlock);
      checksums = Arrays.copyOf(checksums, firstBlock);
      zeroBlockBitmap = zeroBlockBitmap.truncate(firstBlock);
      fresh = Arrays.copyOf(fresh, firstBlock);
    }
  }

  boolean isEmpty() {
    for (long l : locations) {
      if (l != HOLE) {
        return false;
      }
    }
    return true;
  }

  /** Estimates the heap size: three arrays, the inline blocks, and all object headers. */
  int memoryBytes() {
    int bytes = HEADER_BYTES + locations.length * (Long.BYTES + Integer.BYTES + 1);
    for (byte[] b : inline.values()) {
      bytes += INLINE_HEADER_BYTES + b.length;
    }
    return bytes;
  }

  int allocatedBlocks() {
    int n = 0;
    for (long l : locations) {
      n += l == HOLE ? 0 : 1;
    }
    return n;
  }

  /**
   * Adds the segments that a commit of this map has to force.
   *
   * @param unforced segments of a refused commit, whose blocks no longer count as fresh
   */
  void segmentsToForce(Set<Integer> unforced, Set<Integer> into) {
    for (int i = 0; i < locations.length; i++) {
      int segment = segmentOf(locations[i]);
      if (isStored(i) && (fresh[i] || (!unforced.isEmpty() && unforced.contains(segment)))) {
        into.add(segment);
      }
    }
  }

  /** Forbids overwrites in place, because the index is about to reference the blocks. */
  void seal() {
    mayHaveInlineRecord |= !staged && !inline.isEmpty();
    Arrays.fill(fresh, false);
    if (stagedBlockChanges != null) {
      stagedBlockChanges.beginCommit();
    }
  }

  /** The commit for which the map was last sealed has succeeded. */
  void committed() {
    if (stagedBlockChanges != null) {
      stagedBlockChanges.committed();
    }
  }

  /** Adds all blocks that are in segments. */
  void addStoredTo(BlockExtentList found) {
    for (long l : locations) {
      if (l != HOLE && l != INLINE && !isLost(l)) {
        found.add(l, 1);
      }
    }
  }

  /**
   * Counts the blocks from {@code first} on that are contiguous on disk, or all inline; at least 1,
   * at most {@code max}.
   */
  int run(int first, int max) {
    int step = isInline(first) ? 0 : 1;
    int n = 1;
    while (n < max
        && !isHole(first + n)
        && locations[first + n] == locations[first] + (long) n * step) {
      n++;
    }
    return n;
  }

  private boolean hasInline() {
    for (long l : locations) {
      if (l == INLINE) {
        return true;
      }
    }
    return false;
  }

  /**
   * Encodes the index record.
   *
   * @param withEpoch whether to include the creation epoch
   */
  byte[] encode(boolean withEpoch) {
    int runs = 0;
    int blocks = 0;
    for (int i = 0; i < locations.length; ) {
      if (locations[i] == HOLE) {
        i++;
        continue;
      }
      int n = run(i, locations.length - i);
      runs++;
      blocks += n;
      i += n;
    }
    boolean isStaged = isStaged();
    ByteBuffer out =
        ByteBuffer.allocate(
            (withEpoch || isStaged ? 7 : 3)
                + runs * 12
                + blocks * 4
                + zeroBlockBitmap.encodedBytes());
    if (isStaged) {
      out.put(FORMAT_STAGED).putInt(withEpoch ? creationEpoch : 0);
    } else if (withEpoch) {
      out.put(FORMAT_WITH_EPOCH).putInt(creationEpoch);
    } else {
      out.put(hasInline() ? FORMAT_WITH_INLINE : FORMAT);
    }
    out.putShort((short) runs);
    for (int i = 0; i < locations.length; ) {
      if (locations[i] == HOLE) {
        i++;
        continue;
      }
      int n = run(i, locations.length - i);
      out.putShort((short) i).putShort((short) n);
      if (isInline(i)) {
        out.putInt(INLINE_SEGMENT).putInt(0);
      } else {
        out.putInt(segmentOf(locations[i])).putInt(blockOf(locations[i]));
      }
      for (int k = 0; k < n; k++) {
        out.putInt(checksums[i + k]);
      }
      i += n;
    }
    zeroBlockBitmap.encode(out);
    return out.array();
  }

  /** Receives each run of a record. */
  private interface RecordVisitor {
    void run(int first, int blocks, int segment, int block, ByteBuffer checksums);
  }

  /** Visits the runs of a record, and returns the object's creation epoch or 0. */
  private static int visit(ByteBuffer in, RecordVisitor visitor) {
    PreservedVersion.skipHeader(in);
    byte format = in.get();
    if (format < FORMAT || format > FORMAT_STAGED) {
      throw new IllegalStateException("object record has unsupported format " + format);
    }
    int epoch = format >= FORMAT_WITH_EPOCH ? in.getInt() : 0;
    for (int runs = Short.toUnsignedInt(in.getShort()); runs > 0; runs--) {
      int first = Short.toUnsignedInt(in.getShort());
      int n = Short.toUnsignedInt(in.getShort());
      int segment = in.getInt();
      int block = in.getInt();
      int next = in.position() + n * Integer.BYTES;
      visitor.run(first, n, segment, block, in);
      in.position(next);
    }
    return epoch;
  }

  /** Visits a record's blocks in segments without decoding the whole map. */
  static void visitStored(ByteBuffer record, BlockExtentList.Visitor visitor) {
    int ignored =
        visit(
            record,
            (first, n, segment, block, checksums) -> {
              if (segment != INLINE_SEGMENT && segment != LOST_SEGMENT) {
                visitor.run(location(segment, block), n);
              }
            });
  }

  /** Decodes a map without the bytes of its {@linkplain #mayHaveInlineRecord inline blocks}. */
  static BlockMap decode(byte[] value) {
    int[] blocks = {0};
    int epoch = visit(ByteBuffer.wrap(value), (first, n, s, b, checksums) -> blocks[0] = first + n);
    BlockMap map = create(epoch);
    ByteBuffer in = ByteBuffer.wrap(value);
    PreservedVersion.skipHeader(in);
    map.staged = in.get(in.position()) == FORMAT_STAGED;
    map.growTo(blocks[0]);
    int ignored = visit(in, map::add);
    map.zeroBlockBitmap = ZeroBlockBitmap.decode(in);
    return map;
  }

  private void add(int first, int n, int segment, int block, ByteBuffer sums) {
    boolean isInline = segment == INLINE_SEGMENT;
    for (int k = 0; k < n; k++) {
      locations[first + k] = isInline ? INLINE : location(segment, block + k);
      checksums[first + k] = sums.getInt();
    }
    mayHaveInlineRecord |= isInline && !staged;
  }

  /** Adds the bytes from an inline record, and ignores blocks that are not inline in this map. */
  BlockMap with(byte[] inlineRecord) {
    Map<Integer, byte[]> found = InlineBlockCodec.decode(inlineRecord);
    found.keySet().removeIf(b -> !isInline(b));
    if (inline.isEmpty()) {
      inline = found;
    } else {
      inline.putAll(found);
    }
    return this;
  }
}
