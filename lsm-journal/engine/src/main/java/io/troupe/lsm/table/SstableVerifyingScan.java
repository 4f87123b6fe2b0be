package io.troupe.lsm.table;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.entry.InternalKeyOrder;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import io.troupe.lsm.range.RangeTombstone;
import io.troupe.lsm.version.SstableMetadata;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Reads and verifies a whole table, bypassing the caches. Reports corruption and continues after
 * it. If a part's index block is corrupt, its data blocks are found by searching; without the
 * footer or fence, nothing can be read. Single-use and not thread-safe.
 */
public final class SstableVerifyingScan {

  /** Receives a table's contents. Entries arrive in order if the table is intact. */
  public interface Visitor {

    /** An entry of a block that verified; the arguments are valid during the call. */
    default void entry(
        byte[] key,
        int keyLength,
        long sequence,
        byte kind,
        MemorySegment value,
        long valueOffset,
        int valueLength)
        throws IOException {}

    /** A range tombstone, reported after all entries. */
    default void range(RangeTombstone range) throws IOException {}

    /** Reports corruption at a file offset. */
    void broken(long offset, String what);

    /**
     * Reports unreadable entries with keys above {@code after}, up to and including {@code
     * through}.
     */
    default void lost(byte[] after, byte[] through) {}
  }

  private final String name;
  private final long number;
  private final Visitor visitor;
  private final SstableSectionCodec codec = new SstableSectionCodec();
  private final SstableBlockIterator index = new SstableBlockIterator();
  private final SstableBlockIterator data = new SstableBlockIterator();
  private long sectionsEnd;
  private long at; // expected offset of the next section

  // statistics of the entries read
  private long entries;
  private long tombstones;
  private long lowest = Long.MAX_VALUE;
  private long highest;
  private byte[] first = new byte[0];
  private byte[] last = new byte[0];
  private long lastSequence;

  private SstableVerifyingScan(long number, Visitor visitor) {
    this.number = number;
    this.name = SstableFormat.fileName(number);
    this.visitor = visitor;
  }

  /**
   * Scans a table.
   *
   * @return metadata computed from the readable contents; empty if the footer or fence is corrupt,
   *     or no contents were read
   */
  public static Optional<SstableMetadata> scan(Disk disk, long number, Visitor visitor)
      throws IOException {
    var scan = new SstableVerifyingScan(number, visitor);
    try (DiskFile file = disk.open(scan.name)) {
      return scan.run(file);
    } finally {
      scan.index.release();
      scan.data.release();
    }
  }

  private Optional<SstableMetadata> run(DiskFile file) throws IOException {
    SstableFormat.Footer footer;
    FencePointerIndex fence;
    try {
      footer = footer(file);
      fence = FencePointerIndex.decode(bytes(file, footer.fenceOffset(), footer.fenceLength()));
    } catch (CorruptionException e) {
      visitor.broken(e.offset(), e.what());
      return Optional.empty();
    } catch (BufferUnderflowException e) {
      visitor.broken(sectionsEnd, "the table's top-level index is truncated: " + e);
      return Optional.empty();
    }
    byte[] before = new byte[0];
    for (int part = 0; part < fence.parts(); part++) {
      before = part(file, fence, part, before);
    }
    List<RangeTombstone> ranges = ranges(file, footer);
    expect(footer.fenceOffset(), footer.fenceLength());
    if (at != sectionsEnd) {
      visitor.broken(at, "the table has bytes outside its data, index and filter blocks");
    }
    compare("entries", footer.entries(), entries);
    compare("deletes", footer.tombstones(), tombstones);
    compare("range tombstones", footer.ranges(), ranges.size());
    if (entries == 0 && ranges.isEmpty()) {
      return Optional.empty();
    }
    compare("as lowest sequence number", footer.lowestSequence(), lowest);
    compare("as highest sequence number", footer.highestSequence(), highest);
    return Optional.of(meta(file.size(), footer.index(), ranges));
  }

  private SstableFormat.Footer footer(DiskFile file) throws IOException {
    long size = file.size();
    sectionsEnd = size - SstableFormat.FOOTER_BYTES;
    if (sectionsEnd < 0) {
      throw new CorruptionException(
          name, 0, "the file is too short for a table: it has only " + size + " bytes");
    }
    ByteBuffer bytes = ByteBuffer.allocate(SstableFormat.FOOTER_BYTES);
    file.read(sectionsEnd, bytes);
    SstableFormat.Footer footer = SstableFormat.decodeFooter(name, sectionsEnd, bytes.flip());
    if (footer.fileNumber() != number) {
      throw new CorruptionException(
          name,
          sectionsEnd + 8,
          "the file name does not match the footer, which has table number " + footer.fileNumber());
    }
    return footer;
  }

  /** Returns the key that the part ends with. */
  private byte[] part(DiskFile file, FencePointerIndex fence, int part, byte[] before)
      throws IOException {
    byte[] through = fence.key(part);
    List<Long> hashes = new ArrayList<>();
    SstableBlock block = null;
    try {
      block = block(file, fence.indexOffset(part), fence.indexLength(part));
    } catch (CorruptionException e) {
      visitor.broken(e.offset(), "index block: " + e.what());
    }
    if (block != null) {
      readIndexedBlocks(file, block, before, hashes);
    } else {
      search(file, fence.filterOffset(part), before, through, hashes);
    }
    expect(fence.filterOffset(part), fence.filterLength(part));
    filter(file, fence.filterOffset(part), fence.filterLength(part), hashes);
    expect(fence.indexOffset(part), fence.indexLength(part));
    if (Arrays.compareUnsigned(last, through) > 0) {
      visitor.broken(
          fence.indexOffset(part),
          "an index block has keys above its upper bound in the top-level index");
    }
    return through;
  }

  private void readIndexedBlocks(
      DiskFile file, SstableBlock block, byte[] before, List<Long> hashes) throws IOException {
    byte[] after = before;
    index.attach(block);
    while (index.next()) {
      MemorySegment memory = index.memory();
      int place = index.valueOffset();
      long offset = SstableEntryDecoder.longVarint(memory, place);
      while (memory.get(ValueLayout.JAVA_BYTE, place) < 0) {
        place++;
      }
      int length = (int) SstableEntryDecoder.longVarint(memory, place + 1);
      byte[] separator = Arrays.copyOf(index.key(), index.keyLength());
      expect(offset, length);
      try {
        entries(block(file, offset, length), offset, hashes);
        if (InternalKeyOrder.compare(last, lastSequence, separator, index.sequence()) > 0) {
          visitor.broken(
              offset, "a data block has entries above its upper bound in the index block");
        }
      } catch (CorruptionException e) {
        visitor.broken(e.offset(), e.what());
        visitor.lost(after, separator);
      }
      after = separator;
    }
  }

  /**
   * Finds data blocks without an index, by searching for trailers with matching checksums. Stops at
   * a corrupt block, because the next one's start is unknown.
   */
  private void search(DiskFile file, long end, byte[] before, byte[] through, List<Long> hashes)
      throws IOException {
    if (end < at || end > sectionsEnd || end - at > Integer.MAX_VALUE) {
      visitor.lost(before, through);
      return;
    }
    ByteBuffer region = ByteBuffer.allocate((int) (end - at));
    file.read(at, region);
    region.flip();
    var sections = new SstableSectionEndFinder(name, number, codec);
    int from = 0;
    long start = at;
    while (from < region.limit()) {
      int length = sections.lengthAt(region, from, start + from);
      if (length == 0) {
        visitor.lost(before, through);
        break;
      }
      entries(block(file, start + from, length), start + from, hashes);
      from += length;
    }
    at = end;
  }

  private void entries(SstableBlock block, long offset, List<Long> hashes) throws IOException {
    data.attach(block);
    while (data.next()) {
      byte[] key = Arrays.copyOf(data.key(), data.keyLength());
      if (entries == 0) {
        first = key;
      } else if (InternalKeyOrder.compare(last, lastSequence, key, data.sequence()) >= 0) {
        visitor.broken(offset, "the table's entries are not in ascending order");
      }
      if (!LsmEntryType.isKnown(data.kind())) {
        visitor.broken(offset, "an entry of unknown kind " + data.kind());
      }
      hashes.add(BlockedBloomFilter.hash(key));
      last = key;
      lastSequence = data.sequence();
      entries++;
      tombstones += data.kind() == LsmEntryType.DELETE ? 1 : 0;
      noteSequence(lastSequence);
      visitor.entry(
          key,
          key.length,
          lastSequence,
          data.kind(),
          data.memory(),
          data.valueOffset(),
          data.valueLength());
    }
  }

  private void filter(DiskFile file, long offset, int length, List<Long> hashes)
      throws IOException {
    try {
      MemorySegment filter = body(file, offset, length);
      for (long hash : hashes) {
        if (!BlockedBloomFilter.mayContain(filter, 0, (int) filter.byteSize(), hash)) {
          visitor.broken(offset, "the Bloom filter is missing a key that the table contains");
          return;
        }
      }
    } catch (CorruptionException e) {
      visitor.broken(e.offset(), "filter: " + e.what());
    }
  }

  private List<RangeTombstone> ranges(DiskFile file, SstableFormat.Footer footer)
      throws IOException {
    if (footer.ranges() == 0) {
      return List.of();
    }
    expect(footer.rangesOffset(), footer.rangesLength());
    try {
      List<RangeTombstone> ranges =
          RangeTombstoneCodec.decode(bytes(file, footer.rangesOffset(), footer.rangesLength()));
      for (RangeTombstone range : ranges) {
        noteSequence(range.sequence());
        visitor.range(range);
      }
      return ranges;
    } catch (CorruptionException e) {
      visitor.broken(e.offset(), "range tombstones: " + e.what());
      return List.of();
    }
  }

  private SstableMetadata meta(long bytes, int indexId, List<RangeTombstone> ranges) {
    byte[] smallest = first;
    byte[] largest = last;
    boolean openEnd = false;
    Optional<RangeTombstone> lowestRange =
        ranges.stream().min(Comparator.comparing(RangeTombstone::from, Arrays::compareUnsigned));
    if (lowestRange.isPresent()
        && (entries == 0 || Arrays.compareUnsigned(lowestRange.get().from(), first) < 0)) {
      smallest = lowestRange.get().from();
    }
    for (RangeTombstone range : ranges) {
      if (Arrays.compareUnsigned(range.to(), largest) > 0) {
        largest = range.to();
        openEnd = true;
      }
    }
    return new SstableMetadata(
        number,
        indexId,
        bytes,
        entries,
        tombstones,
        ranges.size(),
        lowest,
        highest,
        smallest,
        largest,
        openEnd);
  }

  private void noteSequence(long sequence) {
    lowest = Math.min(lowest, sequence);
    highest = Math.max(highest, sequence);
  }

  private void expect(long offset, int length) {
    if (offset != at) {
      visitor.broken(at, "gap or overlap in the table: the next section starts at " + offset);
    }
    at = offset + length;
  }

  private void compare(String what, long expected, long read) {
    if (expected != read) {
      visitor.broken(
          sectionsEnd, "the footer has " + expected + " " + what + ", but the scan found " + read);
    }
  }

  private SstableBlock block(DiskFile file, long offset, int length) throws IOException {
    MemorySegment body = body(file, offset, length);
    var block = new SstableBlock(body, 0, (int) body.byteSize(), number, offset, -1);
    block.parse(name);
    return block;
  }

  private ByteBuffer bytes(DiskFile file, long offset, int length) throws IOException {
    return ByteBuffer.wrap(body(file, offset, length).toArray(ValueLayout.JAVA_BYTE));
  }

  private MemorySegment body(DiskFile file, long offset, int length) throws IOException {
    SstableReader.checkBounds(name, offset, length, sectionsEnd);
    ByteBuffer section = codec.input(length);
    file.read(offset, section);
    int bytes = codec.verify(section.flip(), name, number, offset);
    MemorySegment body = NativeMemoryAllocator.segment(bytes, 1);
    codec.decode(section, body, name, offset);
    return body;
  }
}
