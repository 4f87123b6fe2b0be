package io.troupe.lsm;

import io.troupe.lsm.entry.CounterValueCodec;
import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.InternalKeyOrder;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import io.troupe.lsm.table.OpenSstableCache;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a view as of a sequence number. Returns each key's newest visible version, unless a
 * point or range tombstone hides it. Counter deltas are summed.
 */
final class StoreCursor implements Cursor {

  /** Number of range-deleted keys to skip individually before seeking past the rest. */
  private static final int SKIPS_BEFORE_SEEK = 16;

  private final ReadViewRegistry readViewRegistry;
  private final StoreReadView view;
  private final long sequence;
  private final KeyRange range;
  private final byte @Nullable [] to;
  private final long toPrefix;
  private final long toSecond;
  private final boolean descending;
  private final MergeCursorFactory sources;
  private final FragmentedRangeTombstones ranges;
  private EntryCursor entries;
  private boolean pastKey; // whether entries has advanced past the current key
  private int fragment = -1; // range tombstone fragment containing the key
  private int skippedFragment = -1; // last fragment in which keys were skipped
  private int skipped; // keys skipped in that fragment
  private boolean hasPendingEntry; // whether entries is on an unprocessed entry
  private boolean closed;
  private boolean onEntry;
  private @Nullable StoreException failure; // sticky: the sources' positions are undefined after it
  private byte[] key = new byte[64];
  private int keyLength;
  private MemorySegment memory = MemorySegment.NULL;
  private long valueOffset;
  private int valueLength;
  private byte[] valueBuffer = new byte[0]; // copy of the value if entries must advance past it
  private long entrySequence;

  /** Takes ownership of an acquired view. */
  StoreCursor(
      ReadViewRegistry readViewRegistry,
      StoreReadView view,
      OpenSstableCache tables,
      long sequence,
      Index index,
      KeyRange range,
      boolean descending)
      throws IOException {
    this.readViewRegistry = readViewRegistry;
    this.view = view;
    this.sequence = sequence;
    this.range = range;
    byte[] end = range.to().orElse(null);
    this.to = end;
    this.toPrefix = end == null ? 0 : InternalKeyOrder.prefix(end);
    this.toSecond = end == null ? 0 : InternalKeyOrder.second(end, end.length);
    this.descending = descending;
    this.sources = new MergeCursorFactory(tables, view, index.id(), range);
    this.ranges = sources.ranges();
    this.entries = descending ? sources.descending() : sources.ascending();
    boolean done = false;
    try {
      this.hasPendingEntry = entries.next();
      done = true;
    } finally {
      if (!done) {
        entries.close();
      }
    }
  }

  @Override
  public boolean next() {
    if (closed) {
      throw new IllegalStateException("the cursor is closed");
    }
    StoreException earlier = failure;
    if (earlier != null) {
      throw new StoreException(earlier.kind(), String.valueOf(earlier.getMessage()), earlier);
    }
    try {
      onEntry = descending ? previousKey() : nextKey();
      return onEntry;
    } catch (IOException e) {
      throw recordFailure(StoreReadPath.readFailure(e));
    } catch (StoreException e) {
      throw recordFailure(e);
    } catch (RuntimeException | Error e) {
      recordFailure(new StoreException(StoreException.Kind.FAILED, "the cursor failed: " + e, e));
      throw e;
    }
  }

  @Override
  public MemorySegment keySegment() {
    checkOnEntry();
    return MemorySegment.ofArray(key).asSlice(0, keyLength).asReadOnly();
  }

  @Override
  public MemorySegment valueSegment() {
    checkOnEntry();
    return memory.asSlice(valueOffset, valueLength).asReadOnly();
  }

  @Override
  public byte[] key() {
    checkOnEntry();
    return Arrays.copyOf(key, keyLength);
  }

  @Override
  public byte[] value() {
    checkOnEntry();
    byte[] copy = new byte[valueLength];
    MemorySegment.copy(memory, ValueLayout.JAVA_BYTE, valueOffset, copy, 0, valueLength);
    return copy;
  }

  @Override
  public long sequence() {
    checkOnEntry();
    return entrySequence;
  }

  @Override
  public void close() {
    if (!closed) {
      closed = true;
      onEntry = false;
      entries.close();
      readViewRegistry.release(view);
    }
  }

  private StoreException recordFailure(StoreException why) {
    onEntry = false;
    failure = why;
    return why;
  }

  private void checkOnEntry() {
    if (!onEntry) {
      throw new IllegalStateException("the cursor is not on an entry");
    }
  }

  /**
   * Advances to the next key. Versions arrive newest first, so the first visible one wins. The rest
   * are skipped by the next call, which lets the value be read in place.
   */
  private boolean nextKey() throws IOException {
    if (onEntry && !pastKey) {
      skipKey();
    }
    while (hasPendingEntry) {
      EntryCursor entry = entries.current();
      long version = entry.sequence();
      if (version > sequence) {
        hasPendingEntry = entries.next();
        continue;
      }
      saveKey(entry);
      pastKey = false;
      if (isPastEnd()) {
        hasPendingEntry = false;
        return false;
      }
      long deleted = coveringTombstoneSequence();
      if (version < deleted) {
        skipDeleted(deleted);
        continue;
      }
      byte kind = entry.kind();
      if (kind == LsmEntryType.MERGE) {
        sumDeltas(deleted);
        return true;
      }
      if (kind != LsmEntryType.DELETE) {
        memory = entry.valueMemory();
        valueOffset = entry.valueOffset();
        valueLength = entry.valueLength();
        entrySequence = version;
        return true;
      }
      skipKey();
    }
    return false;
  }

  /** Moves to the previous key. Versions arrive oldest first, so the last visible one wins. */
  private boolean previousKey() throws IOException {
    byte[] from = range.from();
    while (hasPendingEntry) {
      saveKey(entries.current());
      if (Arrays.compareUnsigned(key, 0, keyLength, from, 0, from.length) < 0) {
        hasPendingEntry = false;
        return false;
      }
      long deleted = coveringTombstoneSequence();
      boolean present = false;
      do {
        if (entries.sequence() > sequence || entries.sequence() < deleted) {
          continue;
        }
        if (entries.kind() == LsmEntryType.MERGE) {
          if (!present) {
            saveCounter(CounterValueCodec.at(entries.valueMemory(), entries.valueOffset()));
          } else if (valueLength
              == CounterValueCodec.BYTES) { // a non-counter value stays unchanged
            saveCounter(
                CounterValueCodec.at(memory, valueOffset)
                    + CounterValueCodec.at(entries.valueMemory(), entries.valueOffset()));
          }
          present = true;
        } else {
          present = entries.kind() != LsmEntryType.DELETE;
          if (present) {
            saveValue();
          }
        }
        entrySequence = entries.sequence();
      } while (nextVersion());
      if (present) {
        return true;
      }
      if (deleted > 0) {
        skipDeleted(deleted);
      }
    }
    return false;
  }

  private void skipKey() throws IOException {
    do {
      hasPendingEntry = entries.next();
    } while (hasPendingEntry && hasCurrentKey(entries.current()));
  }

  private boolean isPastEnd() {
    byte[] end = to;
    if (end == null) {
      return false;
    }
    long prefix = InternalKeyOrder.prefix(key, keyLength);
    if (prefix != toPrefix) {
      return Long.compareUnsigned(prefix, toPrefix) > 0;
    }
    long second = InternalKeyOrder.second(key, keyLength);
    return second != toSecond
        ? Long.compareUnsigned(second, toSecond) > 0
        : Arrays.compareUnsigned(key, 0, keyLength, end, 0, end.length) >= 0;
  }

  private boolean hasCurrentKey(EntryCursor entry) {
    return InternalKeyOrder.same(entry.keyBuffer(), entry.keyLength(), key, keyLength);
  }

  private void saveKey(EntryCursor entry) {
    keyLength = entry.keyLength();
    if (key.length < keyLength) {
      key = new byte[2 * keyLength];
    }
    System.arraycopy(entry.keyBuffer(), 0, key, 0, keyLength);
  }

  private void saveValue() {
    valueLength = entries.valueLength();
    if (valueBuffer.length < valueLength) {
      valueBuffer = new byte[Math.max(256, 2 * valueLength)];
    }
    MemorySegment.copy(
        entries.valueMemory(),
        ValueLayout.JAVA_BYTE,
        entries.valueOffset(),
        valueBuffer,
        0,
        valueLength);
    memory = MemorySegment.ofArray(valueBuffer);
    valueOffset = 0;
  }

  // ---- counters

  /**
   * Sums a counter's deltas and base value, and advances past the key. A non-counter value is
   * returned unchanged, so that one invalid increment does not fail every scan.
   */
  private void sumDeltas(long deleted) throws IOException {
    entrySequence = entries.sequence();
    long sum = CounterValueCodec.at(entries.valueMemory(), entries.valueOffset());
    boolean complete = false;
    boolean counter = true;
    while (nextVersion()) {
      if (complete || entries.sequence() < deleted || entries.kind() == LsmEntryType.DELETE) {
        complete = true;
        continue;
      }
      complete = entries.kind() == LsmEntryType.PUT;
      counter = entries.valueLength() == CounterValueCodec.BYTES;
      if (counter) {
        sum += CounterValueCodec.at(entries.valueMemory(), entries.valueOffset());
      } else {
        saveValue();
      }
    }
    if (counter) {
      saveCounter(sum);
    }
  }

  /** Advances one entry. Returns false at another key or at the end. */
  private boolean nextVersion() throws IOException {
    hasPendingEntry = entries.next();
    pastKey = hasPendingEntry && !hasCurrentKey(entries.current());
    return hasPendingEntry && !pastKey;
  }

  private void saveCounter(long number) {
    if (valueBuffer.length < CounterValueCodec.BYTES) {
      valueBuffer = new byte[256];
    }
    memory = MemorySegment.ofArray(valueBuffer);
    CounterValueCodec.put(memory, 0, number);
    valueOffset = 0;
    valueLength = CounterValueCodec.BYTES;
  }

  // ---- range tombstones

  /** Returns the sequence number of the newest range tombstone that covers the key, or 0. */
  private long coveringTombstoneSequence() {
    if (ranges.isEmpty()) {
      return 0;
    }
    fragment = ranges.fragment(key, keyLength);
    return fragment < 0 ? 0 : ranges.newestOf(fragment, sequence);
  }

  /**
   * Skips a range-deleted key. After many such keys, seeks the sources that are older than the
   * tombstone past it, once per fragment. Newer sources must still be scanned.
   */
  private void skipDeleted(long deleted) throws IOException {
    if (skippedFragment != fragment) {
      skippedFragment = fragment;
      skipped = 0;
    }
    if (++skipped != SKIPS_BEFORE_SEEK) {
      if (!pastKey) {
        skipKey();
      }
      return;
    }
    entries.close();
    if (descending) {
      byte[] before = Arrays.copyOf(key, keyLength);
      entries = sources.descending(before, ranges.from(fragment), deleted);
    } else {
      byte[] next = InternalKeyOrder.successor(key, keyLength);
      entries = sources.ascending(next, ranges.to(fragment), deleted);
    }
    pastKey = true;
    hasPendingEntry = entries.next();
  }
}
