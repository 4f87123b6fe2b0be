package io.troupe.lsm.table;

import io.troupe.lsm.Compression;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.DiskFile;
import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.InternalKeyOrder;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import io.troupe.lsm.range.RangeTombstone;
import io.troupe.lsm.version.SstableMetadata;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;

/**
 * Writes one table from sorted entries. Its contents are durable when {@link #finish} returns; its
 * name needs a directory sync.
 */
public final class SstableWriter implements Closeable {

  private static final int BUFFER_BYTES = 1 << 18;

  /** Bytes between syncs, so that a log sync never waits behind much table data. */
  private static final int FORCE_BYTES = 1 << 20;

  /** Target size of an index block, once it has {@link #MIN_INDEX_ENTRIES} entries. */
  private static final int INDEX_BYTES = 4 << 10;

  /** Keeps the fence small relative to the data, even with long keys. */
  private static final int MIN_INDEX_ENTRIES = 16;

  /** A part is full with this many keys: 40 KiB of filter. */
  private static final int MAX_PART_KEYS = 32 << 10;

  private static final byte[] EMPTY = new byte[0];

  private final DiskFile file;
  private final long number;
  private final int index;
  private final int blockBytes;
  private final Compression compression;
  private final SstableSectionCodec codec = new SstableSectionCodec();
  private final SstableBlockBuilder block = new SstableBlockBuilder(true);
  private final SstableBlockBuilder indexBlock = new SstableBlockBuilder(false);
  private final FencePointerIndex.Builder fence = new FencePointerIndex.Builder();
  private final List<RangeTombstone> ranges = new ArrayList<>();
  private final ByteBuffer buffer = NativeMemoryAllocator.buffer(BUFFER_BYTES);
  private final byte[] handle = new byte[20];
  private final MemorySegment handleMemory = MemorySegment.ofArray(handle);
  private long[] hashes = new long[1024];
  private int keys; // in the current part
  private boolean blockFinished; // its entry in the index waits for the next key
  private long blockOffset;
  private int blockLength;
  private byte[] separator = EMPTY;
  private long separatorSequence;
  private long flushed;
  private long unforced;
  private long entries;
  private long tombstones;
  private long lowestSequence = Long.MAX_VALUE;
  private long highestSequence;
  private byte[] smallest = EMPTY;
  private byte[] last = new byte[64];
  private int lastLength;
  private long lastSequence;

  /**
   * Creates the table file.
   *
   * @param blockBytes uncompressed size of a data block; a single entry may be larger
   */
  public SstableWriter(Disk disk, long number, int index, int blockBytes, Compression compression)
      throws IOException {
    this.file = disk.create(SstableFormat.fileName(number));
    this.number = number;
    this.index = index;
    this.blockBytes = blockBytes;
    this.compression = compression;
  }

  /** Adds the entry under a cursor. */
  public void add(EntryCursor entry) throws IOException {
    add(
        entry.keyBuffer(),
        entry.keyLength(),
        entry.sequence(),
        entry.kind(),
        entry.valueMemory(),
        entry.valueOffset(),
        entry.valueLength());
  }

  /** Adds an entry of the given {@link LsmEntryType}, copying its key and value. */
  public void add(
      byte[] key,
      int keyLength,
      long sequence,
      byte kind,
      MemorySegment value,
      long valueOffset,
      int valueLength)
      throws IOException {
    if (!block.isEmpty()
        && block.length() + SstableBlockBuilder.maxEntryBytes(keyLength, valueLength)
            > blockBytes) {
      finishBlock();
    }
    if (blockFinished) {
      addSeparator(key, keyLength);
    }
    if (entries == 0) {
      smallest = Arrays.copyOf(key, keyLength);
    }
    boolean sameKey = endsWith(key, keyLength);
    if (!sameKey || keys == 0) {
      if (keys == hashes.length) {
        hashes = Arrays.copyOf(hashes, 2 * keys);
      }
      hashes[keys++] = BlockedBloomFilter.hash(key, keyLength);
    }
    long hash = hashes[keys - 1];
    if (!sameKey) {
      if (last.length < keyLength) {
        last = new byte[2 * keyLength];
      }
      System.arraycopy(key, 0, last, 0, keyLength);
      lastLength = keyLength;
    }
    block.add(key, keyLength, hash, sequence, kind, value, valueOffset, valueLength);
    lastSequence = sequence;
    entries++;
    tombstones += kind == LsmEntryType.DELETE ? 1 : 0;
    noteSequence(sequence);
  }

  /**
   * Adds a range tombstone, in any order, at any time before {@link #finish}. The arrays are not
   * copied. Entries that it covers stay in the table.
   */
  public void addRange(byte[] from, byte[] toExclusive, long sequence) {
    if (Arrays.compareUnsigned(from, toExclusive) >= 0) {
      throw new IllegalArgumentException("a range tombstone must not have an empty key range");
    }
    ranges.add(new RangeTombstone(from, toExclusive, sequence));
    noteSequence(sequence);
  }

  /** Whether the last added key equals the first {@code keyLength} bytes of the array. */
  public boolean endsWith(byte[] key, int keyLength) {
    return InternalKeyOrder.same(last, lastLength, key, keyLength);
  }

  /** Returns the table's current size. */
  public long bytes() {
    return position() + (block.isEmpty() ? 0 : block.length());
  }

  /**
   * Completes and syncs the table, which must have an entry or a range tombstone. The returned key
   * bounds include the range tombstones.
   */
  public SstableMetadata finish() throws IOException {
    if (entries == 0 && ranges.isEmpty()) {
      throw new IllegalStateException("a table must have at least one entry or range tombstone");
    }
    if (entries > 0) {
      finishBlock();
      addToIndex(Arrays.copyOf(last, lastLength), lastSequence);
      finishPart();
    }
    ranges.sort(
        Comparator.comparing(RangeTombstone::from, Arrays::compareUnsigned)
            .thenComparing(RangeTombstone::to, Arrays::compareUnsigned)
            .thenComparing(Comparator.comparingLong(RangeTombstone::sequence).reversed()));
    long rangesOffset = position();
    int rangesLength = 0;
    if (!ranges.isEmpty()) {
      byte[] section = RangeTombstoneCodec.encode(ranges);
      rangesLength = write(section, section.length, compression);
    }
    long fenceOffset = position();
    byte[] fenceBytes = fence.encode();
    int fenceLength = write(fenceBytes, fenceBytes.length, Compression.NONE);
    var footer =
        new SstableFormat.Footer(
            number,
            index,
            ranges.size(),
            entries,
            tombstones,
            fenceOffset,
            fenceLength,
            rangesOffset,
            rangesLength,
            lowestSequence,
            highestSequence);
    write(SstableFormat.encode(footer));
    flush();
    file.force();
    byte[] largest = largest();
    return new SstableMetadata(
        number,
        index,
        flushed,
        entries,
        tombstones,
        ranges.size(),
        lowestSequence,
        highestSequence,
        smallest(),
        largest,
        !endsWith(largest, largest.length));
  }

  @Override
  public void close() throws IOException {
    file.close();
  }

  private void noteSequence(long sequence) {
    lowestSequence = Math.min(lowestSequence, sequence);
    highestSequence = Math.max(highestSequence, sequence);
  }

  private byte[] smallest() {
    byte[] found = smallest;
    if (!ranges.isEmpty()
        && (entries == 0 || Arrays.compareUnsigned(ranges.getFirst().from(), found) < 0)) {
      found = ranges.getFirst().from();
    }
    return found;
  }

  private byte[] largest() {
    byte[] found = Arrays.copyOf(last, lastLength);
    for (RangeTombstone range : ranges) {
      if (Arrays.compareUnsigned(range.to(), found) > 0) {
        found = range.to();
      }
    }
    return found;
  }

  private void finishBlock() throws IOException {
    blockOffset = position();
    blockLength = write(block.finish(), block.length(), compression);
    block.clear();
    blockFinished = true;
  }

  /**
   * Indexes the finished block under the shortest separator that is at or after its last key and
   * before the next key.
   */
  private void addSeparator(byte[] next, int nextLength) throws IOException {
    int common = Arrays.mismatch(last, 0, lastLength, next, 0, nextLength);
    byte[] key;
    long sequence;
    if (common >= 0 && common < lastLength - 1 && common < nextLength - 1) {
      // Take the common prefix plus one incremented byte. The result sorts after the last key. It
      // sorts before the next key, because it has a smaller byte or is a proper prefix.
      key = Arrays.copyOf(last, common + 1);
      key[common]++;
      sequence = 0;
    } else {
      key = Arrays.copyOf(last, lastLength);
      sequence = lastSequence;
    }
    addToIndex(key, sequence);
    if (keys >= MAX_PART_KEYS
        || (indexBlock.length() >= INDEX_BYTES && indexBlock.count() >= MIN_INDEX_ENTRIES)) {
      finishPart();
    }
  }

  private void addToIndex(byte[] key, long sequence) {
    int length = varint(blockLength, varint(blockOffset, 0));
    indexBlock.add(key, key.length, 0, sequence, LsmEntryType.PUT, handleMemory, 0, length);
    separator = key;
    separatorSequence = sequence;
    blockFinished = false;
  }

  private int varint(long value, int start) {
    int at = start;
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      handle[at++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    handle[at++] = (byte) rest;
    return at;
  }

  private void finishPart() throws IOException {
    long filterOffset = position();
    byte[] filter = BlockedBloomFilter.of(hashes, keys);
    int filterLength = write(filter, filter.length, Compression.NONE);
    keys = 0;
    long indexOffset = position();
    int indexLength = write(indexBlock.finish(), indexBlock.length(), compression);
    indexBlock.clear();
    fence.add(filterOffset, filterLength, indexOffset, indexLength, separator, separatorSequence);
  }

  private long position() {
    return flushed + buffer.position();
  }

  /** Writes a body as a section and returns the section's length. */
  private int write(byte[] body, int length, Compression algorithm) throws IOException {
    ByteBuffer section = codec.encode(body, length, algorithm, number, position());
    int bytes = section.remaining();
    write(section);
    return bytes;
  }

  private void write(ByteBuffer bytes) throws IOException {
    while (bytes.hasRemaining()) {
      int piece = Math.min(buffer.remaining(), bytes.remaining());
      buffer.put(buffer.position(), bytes, bytes.position(), piece);
      buffer.position(buffer.position() + piece);
      bytes.position(bytes.position() + piece);
      if (!buffer.hasRemaining()) {
        flush();
      }
    }
  }

  private void flush() throws IOException {
    buffer.flip();
    int bytes = buffer.remaining();
    file.write(flushed, buffer);
    flushed += bytes;
    unforced += bytes;
    buffer.clear();
    if (unforced >= FORCE_BYTES) {
      file.force();
      unforced = 0;
    }
  }
}
