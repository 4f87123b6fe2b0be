package io.troupe.lsm.table;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.entry.InternalKeyOrder;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import io.troupe.lsm.range.RangeTombstone;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Recovers the intact parts of a corrupt table. Sections are located through the fence and index
 * blocks. If those are damaged too, sections are read consecutively, with a search for the next one
 * after each corrupt section. An entry is returned only if it sorts after the previous one and its
 * block's checksum, which covers table number and offset, matches. Loads the whole file into
 * memory. Single-use and not thread-safe.
 */
public final class SstableSalvager {

  /** Receives the recovered entries in order, and the losses. */
  public interface Visitor {

    /** An entry; the arguments are valid during the call. */
    void entry(
        byte[] key,
        int keyLength,
        long sequence,
        byte kind,
        MemorySegment value,
        long valueOffset,
        int valueLength)
        throws IOException;

    /** A range tombstone, reported after all entries. */
    void range(RangeTombstone range) throws IOException;

    /**
     * Reports lost entries between two keys, which may themselves have lost versions.
     *
     * @param before the last readable key before the gap, if any
     * @param behind the first readable key after the gap, if any
     */
    void lost(long offset, Optional<byte[]> before, Optional<byte[]> behind);

    /** Reports lost range tombstones, whose keys are unknown. */
    void rangesLost(long offset);
  }

  /** A section's length and type according to the fence or an index block. */
  private record SectionHint(int length, boolean data) {}

  /** Maximum length of a section whose start is unknown. Most blocks have 4 KiB. */
  private static final int MAX_SEARCHED_SECTION_BYTES = 64 << 10;

  private final String name;
  private final long number;
  private final Visitor visitor;
  private final SstableSectionCodec codec = new SstableSectionCodec();
  private final SstableSectionEndFinder search;
  private final SstableBlockIterator walk = new SstableBlockIterator();
  private final TreeMap<Long, SectionHint> sectionHints = new TreeMap<>();
  private ByteBuffer file = ByteBuffer.allocate(0);
  private int at;
  private int end; // of data blocks, filters and index blocks
  private Optional<byte[]> last = Optional.empty();
  private long lastSequence;
  private int lostAt = -1; // offset of a loss not yet reported

  private SstableSalvager(long number, Visitor visitor) {
    this.number = number;
    this.name = SstableFormat.fileName(number);
    this.search = new SstableSectionEndFinder(name, number, codec);
    this.visitor = visitor;
  }

  /**
   * Salvages a table.
   *
   * @return the index id from the footer, or empty if the footer is corrupt
   */
  public static OptionalInt read(Disk disk, long number, Visitor visitor) throws IOException {
    var salvage = new SstableSalvager(number, visitor);
    try (DiskFile file = disk.open(salvage.name)) {
      ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(file.size()));
      file.read(0, bytes);
      salvage.file = bytes.flip();
    }
    try {
      return salvage.run();
    } finally {
      salvage.walk.release();
    }
  }

  private OptionalInt run() throws IOException {
    int footerAt = Math.max(0, file.limit() - SstableFormat.FOOTER_BYTES);
    Optional<SstableFormat.Footer> footer = footer(footerAt);
    Optional<FencePointerIndex> fence = fence(footer, footerAt);
    end = footerAt;
    int rangesAt = -1;
    int rangesEnd = footerAt;
    if (fence.isPresent()) {
      end = collectHints(fence.get());
      rangesAt = end;
      rangesEnd = fenceAt(footer, footerAt);
    } else if (footer.isPresent() && isWithin(footer.get().fenceOffset())) {
      rangesEnd = (int) footer.get().fenceOffset();
      rangesAt = footer.get().ranges() > 0 ? (int) footer.get().rangesOffset() : rangesEnd;
      end = isWithin(rangesAt) ? rangesAt : rangesEnd;
    } else if (footer.isEmpty()) {
      end = file.limit();
    }
    sections();
    // The file may have been truncated anywhere, even at a section boundary.
    boolean truncated = fence.isEmpty() && footer.isEmpty();
    if (lostAt >= 0 || truncated) {
      visitor.lost(lostAt >= 0 ? lostAt : at, last, Optional.empty());
    }
    if (rangesAt >= 0 && rangesAt < rangesEnd) {
      ranges(rangesAt, rangesEnd - rangesAt);
    } else if (rangesAt < 0) {
      visitor.rangesLost(at);
    }
    return footer.isPresent() ? OptionalInt.of(footer.get().index()) : OptionalInt.empty();
  }

  private boolean isWithin(long offset) {
    return offset >= 0 && offset < file.limit();
  }

  private Optional<SstableFormat.Footer> footer(int footerAt) {
    try {
      SstableFormat.Footer footer =
          SstableFormat.decodeFooter(name, footerAt, file.slice(footerAt, file.limit() - footerAt));
      return footer.fileNumber() == number ? Optional.of(footer) : Optional.empty();
    } catch (CorruptionException e) {
      return Optional.empty();
    }
  }

  /**
   * Locates the fence. It is uncompressed and precedes the footer, so its trailer gives its start.
   */
  private int fenceAt(Optional<SstableFormat.Footer> footer, int footerAt) {
    if (footer.isPresent()) {
      return (int) footer.get().fenceOffset();
    }
    int trailer = footerAt - SstableFormat.TRAILER_BYTES;
    return trailer < 0 ? -1 : trailer - file.getInt(trailer);
  }

  private Optional<FencePointerIndex> fence(Optional<SstableFormat.Footer> footer, int footerAt)
      throws IOException {
    int from = fenceAt(footer, footerAt);
    if (from < 0 || from >= footerAt || !verifies(from, footerAt - from)) {
      return Optional.empty();
    }
    try {
      ByteBuffer bytes =
          ByteBuffer.wrap(body(from, footerAt - from).toArray(ValueLayout.JAVA_BYTE));
      FencePointerIndex fence = FencePointerIndex.decode(bytes);
      // In a truncated file, this may be some other section.
      return bytes.hasRemaining() || !endsBefore(from, fence)
          ? Optional.empty()
          : Optional.of(fence);
    } catch (CorruptionException | BufferUnderflowException e) {
      return Optional.empty();
    }
  }

  /** Whether all parts that a fence references precede the given offset. */
  private static boolean endsBefore(int place, FencePointerIndex fence) {
    for (int part = 0; part < fence.parts(); part++) {
      if (!endsBefore(place, fence.filterOffset(part), fence.filterLength(part))
          || !endsBefore(place, fence.indexOffset(part), fence.indexLength(part))) {
        return false;
      }
    }
    return true;
  }

  private static boolean endsBefore(int place, long offset, int length) {
    return offset >= 0 && length >= 0 && offset <= place - length;
  }

  /** Records the known section locations and returns the end of the last part. */
  private int collectHints(FencePointerIndex fence) throws IOException {
    int behind = 0;
    for (int part = 0; part < fence.parts(); part++) {
      int indexAt = (int) fence.indexOffset(part);
      sectionHints.put(fence.filterOffset(part), new SectionHint(fence.filterLength(part), false));
      sectionHints.put((long) indexAt, new SectionHint(fence.indexLength(part), false));
      behind = indexAt + fence.indexLength(part);
      if (verifies(indexAt, fence.indexLength(part))) {
        blocks(indexAt, fence.indexLength(part));
      }
    }
    return behind;
  }

  private void blocks(int indexAt, int length) throws IOException {
    walk.attach(block(indexAt, length));
    while (walk.next()) {
      MemorySegment memory = walk.memory();
      int place = walk.valueOffset();
      long offset = SstableEntryDecoder.longVarint(memory, place);
      while (memory.get(ValueLayout.JAVA_BYTE, place) < 0) {
        place++;
      }
      sectionHints.put(
          offset, new SectionHint((int) SstableEntryDecoder.longVarint(memory, place + 1), true));
    }
    walk.release();
  }

  private void sections() throws IOException {
    while (at < end) {
      SectionHint sectionHint = sectionHints.get((long) at);
      int length =
          sectionHint == null
              ? search.lengthAt(limited(nextKnownSection()), at, at)
              : verifies(at, sectionHint.length()) ? sectionHint.length() : 0;
      if (length > 0) {
        section(length, sectionHint);
        at += length;
      } else {
        skipCorruptSection(sectionHint);
      }
    }
  }

  /** Returns the next known section offset. */
  private int nextKnownSection() {
    Map.Entry<Long, SectionHint> next = sectionHints.higherEntry((long) at);
    return next == null || next.getKey() > end ? end : (int) (long) next.getKey();
  }

  private ByteBuffer limited(int limit) {
    return file.duplicate().limit(limit);
  }

  /** Advances past a corrupt section to the start of the next one. */
  private void skipCorruptSection(@Nullable SectionHint sectionHint) {
    if ((sectionHint == null || sectionHint.data()) && lostAt < 0) {
      lostAt = at;
    }
    int limit = nextKnownSection();
    if (sectionHint != null && at + sectionHint.length() <= limit) {
      at = limit;
      return;
    }
    at++;
    while (at < limit
        && search.lengthAt(limited(Math.min(limit, at + MAX_SEARCHED_SECTION_BYTES)), at, at)
            == 0) {
      at++;
    }
  }

  private void section(int length, @Nullable SectionHint sectionHint) throws IOException {
    if (sectionHint != null && !sectionHint.data()) {
      return;
    }
    SstableBlock block;
    try {
      MemorySegment body = body(at, length);
      block = new SstableBlock(body, 0, (int) body.byteSize(), number, at, -1);
      block.parseData(name); // throws for an index block or a filter
      if (!isInOrder(block)) {
        return;
      }
    } catch (CorruptionException | IndexOutOfBoundsException | NegativeArraySizeException e) {
      return; // the search found a section that is not a data block
    }
    walk.attach(block);
    while (walk.next()) {
      byte[] key = Arrays.copyOf(walk.key(), walk.keyLength());
      if (lostAt >= 0) {
        visitor.lost(lostAt, last, Optional.of(key));
        lostAt = -1;
      }
      last = Optional.of(key);
      lastSequence = walk.sequence();
      visitor.entry(
          key,
          key.length,
          lastSequence,
          walk.kind(),
          walk.memory(),
          walk.valueOffset(),
          walk.valueLength());
    }
    walk.release();
  }

  private boolean isInOrder(SstableBlock block) {
    Optional<byte[]> before = last;
    long beforeSequence = lastSequence;
    walk.attach(block);
    while (walk.next()) {
      byte[] key = Arrays.copyOf(walk.key(), walk.keyLength());
      if (!LsmEntryType.isKnown(walk.kind())
          || (before.isPresent()
              && InternalKeyOrder.compare(before.get(), beforeSequence, key, walk.sequence())
                  >= 0)) {
        return false;
      }
      before = Optional.of(key);
      beforeSequence = walk.sequence();
    }
    return true;
  }

  private void ranges(int from, int length) throws IOException {
    List<RangeTombstone> ranges = new ArrayList<>();
    if (verifies(from, length)) {
      ranges.addAll(
          RangeTombstoneCodec.decode(
              ByteBuffer.wrap(body(from, length).toArray(ValueLayout.JAVA_BYTE))));
    } else {
      visitor.rangesLost(from);
    }
    for (RangeTombstone range : ranges) {
      visitor.range(range);
    }
  }

  private boolean verifies(int from, int length) {
    return length >= SstableFormat.TRAILER_BYTES
        && from >= 0
        && from <= file.limit() - length
        && search.verifies(file.duplicate().position(from).limit(from + length), from);
  }

  private SstableBlock block(int from, int length) throws IOException {
    MemorySegment body = body(from, length);
    var block = new SstableBlock(body, 0, (int) body.byteSize(), number, from, -1);
    block.parse(name);
    return block;
  }

  private MemorySegment body(int from, int length) throws IOException {
    ByteBuffer section = file.duplicate().position(from).limit(from + length);
    MemorySegment body =
        NativeMemoryAllocator.segment(codec.verify(section, name, number, from), 1);
    codec.decode(file.slice(from, length), body, name, from);
    return body;
  }
}
