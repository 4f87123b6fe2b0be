package io.troupe.lsm.table;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.entry.PointLookupResult;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * An open table. Its fence and range tombstones are in memory; filters, index blocks and data
 * blocks are loaded through the {@link BlockCache}. Thread-safe.
 *
 * <p>The object stays usable after its file is closed, because tables are immutable and {@link
 * OpenSstableCache} reopens the file on a cache miss. The file is reference-counted: it closes once
 * the table cache has evicted it and the last read has finished, or earlier if a reading thread is
 * interrupted.
 */
final class SstableReader {

  private final long number;
  private final String name;
  private final DiskFile file;
  private final long sectionsEnd;
  private final AtomicInteger references = new AtomicInteger(1); // the table cache holds one
  private final FencePointerIndex fence;
  private final FragmentedRangeTombstones ranges;
  private final OpenSstableCache tables;

  // Direct references to cached blocks, which save the hash lookup.
  private final AtomicReferenceArray<@Nullable SstableBlock> filters;
  private final AtomicReferenceArray<@Nullable SstableBlock> indices;
  private final AtomicReferenceArray<@Nullable AtomicReferenceArray<@Nullable SstableBlock>> data;

  /** The table cache's CLOCK bit, set by readers. Races are harmless. */
  boolean referenced = true;

  private SstableReader(
      long number,
      String name,
      DiskFile file,
      long sectionsEnd,
      FencePointerIndex fence,
      FragmentedRangeTombstones ranges,
      OpenSstableCache tables) {
    this.number = number;
    this.name = name;
    this.file = file;
    this.sectionsEnd = sectionsEnd;
    this.fence = fence;
    this.ranges = ranges;
    this.tables = tables;
    this.filters = new AtomicReferenceArray<>(fence.parts());
    this.indices = new AtomicReferenceArray<>(fence.parts());
    this.data = new AtomicReferenceArray<>(fence.parts());
  }

  static SstableReader open(Disk disk, long number, OpenSstableCache tables) throws IOException {
    String name = SstableFormat.fileName(number);
    DiskFile file = disk.open(name);
    boolean done = false;
    try {
      long size = file.size();
      long footerAt = size - SstableFormat.FOOTER_BYTES;
      if (footerAt < 0) {
        throw new CorruptionException(
            name, 0, "the file is too short for a table: it has only " + size + " bytes");
      }
      SstableFormat.Footer footer =
          SstableFormat.decodeFooter(
              name, footerAt, read(tables, name, file, footerAt, SstableFormat.FOOTER_BYTES));
      if (footer.fileNumber() != number) {
        throw new CorruptionException(
            name,
            footerAt + 8,
            "the file name does not match the footer, which has table number "
                + footer.fileNumber());
      }
      var codec = new SstableSectionCodec();
      FencePointerIndex fence =
          FencePointerIndex.decode(
              section(
                  tables,
                  name,
                  file,
                  number,
                  footerAt,
                  footer.fenceOffset(),
                  footer.fenceLength(),
                  codec));
      FragmentedRangeTombstones ranges = FragmentedRangeTombstones.NONE;
      if (footer.ranges() > 0) {
        ranges =
            FragmentedRangeTombstones.of(
                RangeTombstoneCodec.decode(
                    section(
                        tables,
                        name,
                        file,
                        number,
                        footerAt,
                        footer.rangesOffset(),
                        footer.rangesLength(),
                        codec)));
      }
      done = true;
      return new SstableReader(number, name, file, footerAt, fence, ranges, tables);
    } finally {
      if (!done) {
        file.close();
      }
    }
  }

  long number() {
    return number;
  }

  String name() {
    return name;
  }

  FencePointerIndex fence() {
    return fence;
  }

  FragmentedRangeTombstones ranges() {
    return ranges;
  }

  /** Returns the offset of the footer. */
  long sectionsEnd() {
    return sectionsEnd;
  }

  /** Looks up a key, like {@link io.troupe.lsm.memtable.SkipList#find}. */
  boolean find(byte[] key, long hash, long sequence, PointLookupResult result) throws IOException {
    int part = fence.find(key, sequence);
    if (part == fence.parts() || !mayContain(part, hash)) {
      return false;
    }
    SstableBlock index = index(part, true);
    int entry = index.firstFrom(key, sequence);
    if (entry == index.count()) {
      index.release();
      throw new CorruptionException(
          name, fence.indexOffset(part), "the index block ends before its last key");
    }
    SstableBlock block;
    try {
      block = data(part, index, entry, true, null);
    } finally {
      index.release();
    }
    if (block.find(key, hash, sequence, result)) {
      result.hold(block);
      return true;
    }
    block.release();
    return false;
  }

  /** The index block of a part, pinned. */
  SstableBlock index(int part, boolean fillCache) throws IOException {
    SstableBlock seen = indices.getAcquire(part);
    if (seen != null && seen.pin()) {
      return seen;
    }
    SstableBlock block =
        tables.block(this, fence.indexOffset(part), fence.indexLength(part), fillCache, null);
    block.storeInSlot(indices, part);
    return block;
  }

  /**
   * Returns the pinned data block that an index entry points to.
   *
   * @param window the cursor's read-ahead window; null for a point lookup
   */
  SstableBlock data(
      int part,
      SstableBlock index,
      int entry,
      boolean fillCache,
      @Nullable SstableReadAheadBuffer window)
      throws IOException {
    AtomicReferenceArray<@Nullable SstableBlock> blocks = data.getAcquire(part);
    SstableBlock seen = blocks == null ? null : blocks.getAcquire(entry);
    if (seen != null && seen.pin()) {
      tables.recordHit();
      return seen;
    }
    MemorySegment memory = index.memory();
    int at = index.value(entry);
    long offset = SstableEntryDecoder.longVarint(memory, at);
    int length =
        (int) SstableEntryDecoder.longVarint(memory, SstableEntryDecoder.skipVarint(memory, at));
    SstableBlock block = tables.block(this, offset, length, fillCache, window);
    if (block.isCached()) {
      if (blocks == null) {
        data.compareAndSet(part, null, new AtomicReferenceArray<>(index.count()));
        blocks = data.getAcquire(part);
      }
      if (blocks != null) {
        block.storeInSlot(blocks, entry);
      }
    }
    return block;
  }

  /** Whether the table may contain the key in the first {@code keyLength} bytes of the array. */
  boolean mayHave(byte[] key, int keyLength, long hash) throws IOException {
    int part = fence.find(key, keyLength, Long.MAX_VALUE);
    return part < fence.parts() && mayContain(part, hash);
  }

  private boolean mayContain(int part, long hash) throws IOException {
    SstableBlock seen = filters.getAcquire(part);
    if (seen != null) {
      boolean may = BlockedBloomFilter.mayContain(seen.memory(), seen.start(), seen.length(), hash);
      if (seen.isPresent()) {
        seen.touch();
        return may;
      }
    }
    SstableBlock filter = tables.filter(this, fence.filterOffset(part), fence.filterLength(part));
    boolean may =
        BlockedBloomFilter.mayContain(filter.memory(), filter.start(), filter.length(), hash);
    filter.storeInSlot(filters, part);
    filter.release();
    return may;
  }

  /** Adds a reference to the file. Returns false if it is already closed and must be reopened. */
  boolean retain() {
    while (true) {
      int now = references.get();
      if (now == 0) {
        return false;
      }
      if (references.compareAndSet(now, now + 1)) {
        return true;
      }
    }
  }

  /** Drops a reference, and closes the file after the last one. */
  void release() throws IOException {
    if (references.decrementAndGet() == 0) {
      file.close();
    }
  }

  /** Fills a buffer from the file. The caller must hold a reference. */
  void read(long offset, ByteBuffer target) throws IOException {
    int length = target.remaining();
    if (!tables.fill(file, offset, target)) {
      throw new CorruptionException(
          name, offset, "the file ends within a section of " + length + " bytes");
    }
  }

  private static ByteBuffer section(
      OpenSstableCache tables,
      String name,
      DiskFile file,
      long number,
      long end,
      long offset,
      int length,
      SstableSectionCodec codec)
      throws IOException {
    checkBounds(name, offset, length, end);
    ByteBuffer stored = read(tables, name, file, offset, length);
    ByteBuffer body = ByteBuffer.allocate(codec.verify(stored, name, number, offset));
    codec.decode(stored, MemorySegment.ofBuffer(body), name, offset);
    return body;
  }

  /** Checks that a section lies within the file. */
  static void checkBounds(String name, long offset, int length, long end)
      throws CorruptionException {
    if (offset < 0 || length < SstableFormat.TRAILER_BYTES || offset > end - length) {
      throw new CorruptionException(
          name, offset, "a section of " + length + " bytes is not within the file");
    }
  }

  private static ByteBuffer read(
      OpenSstableCache tables, String name, DiskFile file, long offset, int length)
      throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(length);
    if (!tables.fill(file, offset, bytes)) {
      throw new CorruptionException(
          name, offset, "the file ends within a section of " + length + " bytes");
    }
    return bytes.flip();
  }
}
