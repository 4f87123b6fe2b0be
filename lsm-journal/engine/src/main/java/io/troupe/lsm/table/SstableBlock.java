package io.troupe.lsm.table;

import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.entry.PointLookupResult;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * The verified body of a table section in memory: a filter, or a block of entries that is searched
 * in place. See {@link SstableFormat}.
 *
 * <p>Readers pin the block. Its memory is reused only after the pin count has changed atomically
 * from zero to {@link #EVICTED}, after which no pin succeeds. A block object is never refilled. A
 * successful pin therefore guarantees the original contents until it is released.
 */
final class SstableBlock implements PointLookupResult.Pin {

  private static final ValueLayout.OfInt INT =
      ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
  private static final ValueLayout.OfShort SHORT =
      ValueLayout.JAVA_SHORT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);
  private static final VarHandle BYTE = ValueLayout.JAVA_BYTE.varHandle();
  private static final long EACH_BYTE = 0x0101010101010101L;
  private static final long TOP_BITS = 0x8080808080808080L;
  private static final VarHandle PINS;

  /** So negative that the increments of failed pins cannot reach zero. */
  private static final int EVICTED = Integer.MIN_VALUE / 2;

  /** Number of CLOCK sweeps that a block can survive without being read. */
  private static final int MAX_USAGE_COUNT = 2;

  static {
    try {
      PINS = MethodHandles.lookup().findVarHandle(SstableBlock.class, "pins", int.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private final MemorySegment memory;
  private final int start;
  private final int length;
  private final boolean cached;

  /** The table number which, with the offset, identifies the section. */
  final long table;

  final long offset;

  /** The next block in the same cache bucket. Written under the shard's lock. */
  @Nullable SstableBlock next;

  /** The first allocation unit in the cache shard. */
  final int firstUnit;

  // The table's direct reference to this block. Set while pinned, always to the same slot.
  private @Nullable AtomicReferenceArray<@Nullable SstableBlock> slots;
  private int slotIndex;

  private volatile int pins = 1;
  private byte usageCount; // races are harmless

  private int count;
  private int entriesLength;
  private boolean wide; // offsets take four bytes, not two
  private int tags; // offset in the body; negative if there are none
  private @Nullable IndexBlockPrefixTrie indexBlockPrefixTrie; // index blocks only

  /**
   * Creates an unfilled block, pinned for the caller.
   *
   * @param firstUnit the first allocation unit in the cache; negative if uncached
   */
  SstableBlock(
      MemorySegment memory, int start, int length, long table, long offset, int firstUnit) {
    this.memory = memory;
    this.start = start;
    this.length = length;
    this.table = table;
    this.offset = offset;
    this.firstUnit = firstUnit;
    this.cached = firstUnit >= 0;
  }

  // ---- lifecycle

  /** Pins the block, or returns false if it has been evicted. */
  boolean pin() {
    if (!cached) {
      return true; // an uncached block is never evicted
    }
    if ((int) PINS.getAndAdd(this, 1) >= 0) {
      if (usageCount < MAX_USAGE_COUNT) {
        usageCount++;
      }
      return true;
    }
    PINS.getAndAdd(this, -1);
    return false;
  }

  @Override
  public void release() {
    if (cached) {
      PINS.getAndAdd(this, -1);
    }
  }

  /**
   * Validates an optimistic read: true if the block had not been evicted during the preceding
   * reads.
   */
  boolean isPresent() {
    VarHandle.loadLoadFence();
    return (int) PINS.getOpaque(this) >= 0;
  }

  /** Records an unpinned access for the eviction policy. */
  void touch() {
    if (usageCount < MAX_USAGE_COUNT) {
      usageCount++;
    }
  }

  /** One CLOCK step: evicts the block unless it is pinned or was used recently. */
  boolean tryEvict() {
    if (pins != 0) {
      return false;
    }
    if (usageCount > 0) {
      usageCount--;
      return false;
    }
    return drop();
  }

  /** Evicts the block unless it is pinned. */
  boolean drop() {
    return PINS.compareAndSet(this, 0, EVICTED);
  }

  /**
   * Stores this pinned block in its table's slot until eviction, to save the hash lookup. The slot
   * must be the same on every call.
   */
  void storeInSlot(AtomicReferenceArray<@Nullable SstableBlock> blocks, int at) {
    if (cached) { // an uncached block would be retained for the table's lifetime
      slotIndex = at;
      slots = blocks;
      blocks.setRelease(at, this);
    }
  }

  /** Removes this evicted block from its table's slot. */
  void clearSlot() {
    AtomicReferenceArray<@Nullable SstableBlock> blocks = slots;
    if (blocks != null) {
      blocks.compareAndSet(slotIndex, this, null);
    }
  }

  /** Whether the cache owns the memory. Otherwise the garbage collector frees it. */
  boolean isCached() {
    return cached;
  }

  // ---- contents

  MemorySegment memory() {
    return memory;
  }

  int start() {
    return start;
  }

  int length() {
    return length;
  }

  /** Returns exactly the block's memory, for filling. */
  MemorySegment body() {
    return memory.asSlice(start, length);
  }

  /** Parses the layout of a filled data or index block. */
  void parse(String file) throws CorruptionException {
    parseTrailer(file);
    indexBlockPrefixTrie = isTagged() ? null : IndexBlockPrefixTrie.of(this);
  }

  /** Like {@link #parse}, but for a section of unknown type. Fails unless it is a data block. */
  void parseData(String file) throws CorruptionException {
    parseTrailer(file);
    if (!isTagged()) {
      throw new CorruptionException(file, offset, "the table section is not a data block");
    }
  }

  private void parseTrailer(String file) throws CorruptionException {
    int trailer =
        length < SstableFormat.BLOCK_TRAILER_BYTES ? 0 : memory.get(INT, start + length - 4);
    int entries = trailer & SstableFormat.BLOCK_COUNT;
    boolean tagged = (trailer & SstableFormat.BLOCK_TAGGED) != 0;
    boolean wideOffsets = (trailer & SstableFormat.BLOCK_WIDE) != 0;
    int bytesPerSlot = (wideOffsets ? 4 : 2) + (tagged ? 1 : 0);
    if (entries == 0 || entries > (length - 4) / bytesPerSlot) {
      throw new CorruptionException(
          file, offset, "invalid block trailer: " + entries + " entries in " + length + " bytes");
    }
    count = entries;
    wide = wideOffsets;
    entriesLength = length - 4 - bytesPerSlot * entries;
    tags = tagged ? length - 4 - entries : -1;
  }

  /** Returns the number of entries, at least one. */
  int count() {
    return count;
  }

  /** Whether the block has hash tags, as data blocks do. */
  boolean isTagged() {
    return tags >= 0;
  }

  /**
   * Returns an entry's offset in {@link #memory()}; for {@link #count()}, the end of the last
   * entry.
   */
  int entry(int number) {
    if (number == count) {
      return start + entriesLength;
    }
    int offsets = start + entriesLength;
    return start
        + (wide
            ? memory.get(INT, offsets + 4 * number)
            : memory.get(SHORT, offsets + 2 * number) & 0xffff);
  }

  /**
   * Finds the newest version of a key up to {@code sequence} in a data block. Only entries with the
   * key's hash tag are compared.
   *
   * @param result receives the version, whose value is valid while the block is pinned
   * @return whether a version was found
   */
  boolean find(byte[] key, long hash, long sequence, PointLookupResult result) {
    MemorySegment bytes = memory;
    int from = start + tags;
    // Prefetch the first restart entry, usually the only one, in parallel with the tags. An opaque
    // read cannot be deferred or eliminated.
    byte unused = (byte) BYTE.getOpaque(bytes, (long) start);
    byte tag = SstableFormat.tag(hash);
    long pattern = (tag & 0xffL) * EACH_BYTE;
    int i = 0;
    for (; i + 8 <= count; i += 8) {
      long differing = bytes.get(SstableEntryDecoder.LONG, from + i) ^ pattern;
      // Sets the top bit of each zero byte, with possible false positives next to one.
      long same = (differing - EACH_BYTE) & ~differing & TOP_BITS;
      while (same != 0) {
        int place = Long.numberOfLeadingZeros(same);
        if (matches(i + (place >>> 3), key, sequence, result)) {
          return true;
        }
        same &= ~(Long.MIN_VALUE >>> place);
      }
    }
    for (; i < count; i++) {
      if (bytes.get(ValueLayout.JAVA_BYTE, from + i) == tag && matches(i, key, sequence, result)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether an entry has the key and is not newer than {@code sequence}. If so, sets the result.
   */
  private boolean matches(int number, byte[] key, long sequence, PointLookupResult result) {
    MemorySegment bytes = memory;
    int at = entry(number);
    // the header: see SstableBlockBuilder.add
    int shared = bytes.get(ValueLayout.JAVA_BYTE, at++);
    if (shared < 0) {
      shared = SstableEntryDecoder.varint(bytes, at, shared);
      at += SstableEntryDecoder.varintBytes(shared) - 1;
    }
    int rest = bytes.get(ValueLayout.JAVA_BYTE, at++);
    if (rest < 0) {
      rest = SstableEntryDecoder.varint(bytes, at, rest);
      at += SstableEntryDecoder.varintBytes(rest) - 1;
    }
    if (shared + rest != key.length) {
      return false;
    }
    int valueLength = bytes.get(ValueLayout.JAVA_BYTE, at++);
    if (valueLength < 0) {
      valueLength = SstableEntryDecoder.varint(bytes, at, valueLength);
      at += SstableEntryDecoder.varintBytes(valueLength) - 1;
    }
    long tag = SstableEntryDecoder.longVarint(bytes, at);
    at = SstableEntryDecoder.skipVarint(bytes, at);
    if (SstableEntryDecoder.mismatch(bytes, at, rest, key, shared) != rest) {
      return false;
    }
    long version = tag >>> 2;
    if (number % SstableFormat.RESTART_INTERVAL != 0) {
      // The key's prefix and the base sequence number are in the interval's restart entry.
      int head = entry(number - number % SstableFormat.RESTART_INTERVAL);
      int tagAt = sequenceFieldOffset(head);
      if (SstableEntryDecoder.mismatch(
              bytes, SstableEntryDecoder.skipVarint(bytes, tagAt), shared, key, 0)
          != shared) {
        return false;
      }
      version =
          (SstableEntryDecoder.longVarint(bytes, tagAt) >>> 2) + ((version >>> 1) ^ -(version & 1));
    }
    if (version > sequence) {
      return false;
    }
    result.set((byte) (tag & 3), version, bytes, at + rest, valueLength);
    return true;
  }

  /** Returns the first entry at or after a version, or {@link #count} if there is none. */
  int firstFrom(byte[] key, long sequence) {
    IndexBlockPrefixTrie known = indexBlockPrefixTrie;
    return known == null ? searchFrom(key, sequence) : known.firstFrom(this, key, sequence);
  }

  /** Returns the first entry at or after a version, given inclusive bounds on the result. */
  int firstFrom(int from, int to, byte[] key, long sequence) {
    int low = from;
    int high = to;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (isBefore(middle, key, sequence)) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private boolean isBefore(int number, byte[] key, long sequence) {
    int head = entry(number - number % SstableFormat.RESTART_INTERVAL);
    if (compareRestartEntry(head, key, sequence) >= 0) {
      return false;
    }
    int headTag = sequenceFieldOffset(head);
    return number % SstableFormat.RESTART_INTERVAL == 0
        || isBefore(
            entry(number),
            SstableEntryDecoder.mismatch(
                memory, SstableEntryDecoder.skipVarint(memory, headTag), keyBytes(head), key, 0),
            SstableEntryDecoder.longVarint(memory, headTag) >>> 2,
            key,
            sequence);
  }

  private int searchFrom(byte[] key, long sequence) {
    int low = 0;
    int high = (count - 1) / SstableFormat.RESTART_INTERVAL;
    while (low < high) { // find the last restart entry before the version, or the first
      int middle = (low + high + 1) >>> 1;
      if (compareRestartEntry(entry(middle * SstableFormat.RESTART_INTERVAL), key, sequence) < 0) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    int first = low * SstableFormat.RESTART_INTERVAL;
    int head = entry(first);
    int to = Math.min(count, first + SstableFormat.RESTART_INTERVAL);
    for (int i = first; i < to; i++) {
      // Prefetch the interval's entries in parallel, rather than one per search step.
      byte unused = (byte) BYTE.getOpaque(memory, (long) entry(i));
    }
    if (compareRestartEntry(head, key, sequence) >= 0) {
      return first; // the block's first entry
    }
    int headTag = sequenceFieldOffset(head);
    long base = SstableEntryDecoder.longVarint(memory, headTag) >>> 2;
    int matched =
        SstableEntryDecoder.mismatch(
            memory,
            SstableEntryDecoder.skipVarint(memory, headTag),
            keyBytes(head),
            key,
            0); // bytes shared with the restart entry
    int from = first + 1;
    while (from < to) {
      int middle = (from + to) >>> 1;
      if (isBefore(entry(middle), matched, base, key, sequence)) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return from;
  }

  /** Returns the offset of an entry's value in {@link #memory()}. */
  int value(int number) {
    MemorySegment bytes = memory;
    int at = SstableEntryDecoder.skipVarint(bytes, entry(number));
    int rest = (int) SstableEntryDecoder.longVarint(bytes, at);
    return SstableEntryDecoder.skipVarint(
            bytes, SstableEntryDecoder.skipVarint(bytes, SstableEntryDecoder.skipVarint(bytes, at)))
        + rest;
  }

  /** Compares a restart entry with a version. */
  private int compareRestartEntry(int entry, byte[] key, long sequence) {
    MemorySegment bytes = memory;
    int rest = keyBytes(entry);
    int tagAt = sequenceFieldOffset(entry);
    int at = SstableEntryDecoder.skipVarint(bytes, tagAt);
    int common = SstableEntryDecoder.mismatch(bytes, at, rest, key, 0);
    if (common == rest || common == key.length) {
      return rest != key.length
          ? Integer.compare(rest, key.length)
          : Long.compare(sequence, SstableEntryDecoder.longVarint(bytes, tagAt) >>> 2);
    }
    return (bytes.get(ValueLayout.JAVA_BYTE, at + common) & 0xff) - (key[common] & 0xff);
  }

  /**
   * Whether an entry precedes a version, given that its restart entry does.
   *
   * @param matched length of the common prefix of the restart entry and the key
   * @param base the restart entry's sequence number
   */
  private boolean isBefore(int entry, int matched, long base, byte[] key, long sequence) {
    MemorySegment bytes = memory;
    int at = entry;
    int shared = bytes.get(ValueLayout.JAVA_BYTE, at++);
    if (shared < 0) {
      shared = SstableEntryDecoder.varint(bytes, at, shared);
      at += SstableEntryDecoder.varintBytes(shared) - 1;
    }
    if (shared != matched) {
      return shared > matched; // sharing more of the restart key means sorting earlier
    }
    int rest = bytes.get(ValueLayout.JAVA_BYTE, at++);
    if (rest < 0) {
      rest = SstableEntryDecoder.varint(bytes, at, rest);
      at += SstableEntryDecoder.varintBytes(rest) - 1;
    }
    int tagAt = SstableEntryDecoder.skipVarint(bytes, at);
    int keyAt = SstableEntryDecoder.skipVarint(bytes, tagAt);
    int common = SstableEntryDecoder.mismatch(bytes, keyAt, rest, key, matched);
    if (common == rest || matched + common == key.length) {
      if (matched + rest != key.length) {
        return matched + rest < key.length;
      }
      long step = SstableEntryDecoder.longVarint(bytes, tagAt) >>> 2;
      return base + ((step >>> 1) ^ -(step & 1)) > sequence;
    }
    return (bytes.get(ValueLayout.JAVA_BYTE, keyAt + common) & 0xff)
        < (key[matched + common] & 0xff);
  }

  /** Returns the key length of a restart entry. */
  private int keyBytes(int entry) {
    int rest = memory.get(ValueLayout.JAVA_BYTE, entry + 1);
    return rest < 0 ? SstableEntryDecoder.varint(memory, entry + 2, rest) : rest;
  }

  /** Returns the offset of a restart entry's sequence-and-kind varint. */
  private int sequenceFieldOffset(int entry) {
    return SstableEntryDecoder.skipVarint(
        memory, SstableEntryDecoder.skipVarint(memory, entry + 1));
  }
}
