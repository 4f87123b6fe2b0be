package io.troupe.lsm;

import io.troupe.lsm.entry.CounterValueCodec;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.entry.PointLookupResult;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.memtable.SkipList;
import io.troupe.lsm.range.MemtableRangeTombstones;
import io.troupe.lsm.table.OpenSstableCache;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableMetadata;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Looks up one key. Sources are searched from newest to oldest. All versions of a key in one
 * source, including range tombstones, are newer than those in the next, so the first match wins.
 * Only counter deltas are combined with older versions.
 */
final class PointLookup {

  /** Sentinel for a tombstone; compared by identity. */
  static final byte[] DELETED = new byte[0];

  private final byte[] key;
  private final long sequence;
  private final PointLookupResult found;
  private long bound; // highest sequence number still to search
  private long tombstoneSequence; // newest covering range tombstone seen
  private boolean hasDeltas;
  private long sum;
  private long newest; // sequence number of the newest delta

  private PointLookup(byte[] key, long sequence, PointLookupResult found) {
    this.key = key;
    this.sequence = sequence;
    this.found = found;
    this.bound = sequence;
  }

  /**
   * The newest value up to a sequence number, {@link #DELETED}, or null when there is no version.
   */
  static byte @Nullable [] find(
      OpenSstableCache tables, StoreReadView view, int index, byte[] key, long sequence)
      throws IOException {
    var found = new PointLookupResult();
    if (!find(tables, view, index, key, sequence, found)) {
      return null;
    }
    byte[] value = found.kind() == LsmEntryType.DELETE ? DELETED : found.copyValue();
    found.release();
    return value;
  }

  /**
   * Finds the newest version up to {@code sequence}, with counter deltas applied.
   *
   * @param found receives the version; release it before the view
   * @return false if there is no version, or a newer range tombstone covers it
   * @throws StoreException if a delta applies to a value that is not a counter
   */
  static boolean find(
      OpenSstableCache tables,
      StoreReadView view,
      int index,
      byte[] key,
      long sequence,
      PointLookupResult found)
      throws IOException {
    var lookup = new PointLookup(key, sequence, found);
    return lookup.search(tables, view, index) ? lookup.resolve() : lookup.sum();
  }

  /** Returns the newest value up to {@code sequence} with its sequence number, if any. */
  static Optional<Versioned> versioned(
      OpenSstableCache tables, StoreReadView view, int index, byte[] key, long sequence)
      throws IOException {
    var found = new PointLookupResult();
    if (!find(tables, view, index, key, sequence, found)) {
      return Optional.empty();
    }
    Optional<Versioned> versioned =
        found.kind() == LsmEntryType.DELETE
            ? Optional.empty()
            : Optional.of(new Versioned(found.copyValue(), found.sequence()));
    found.release();
    return versioned;
  }

  /** Whether a version was found that needs no older one. */
  private boolean search(OpenSstableCache tables, StoreReadView view, int index)
      throws IOException {
    if (search(view.active(), index)) {
      return true;
    }
    List<Memtable> frozen = view.frozen();
    for (int i = 0; i < frozen.size() && tombstoneSequence == 0; i++) {
      if (search(frozen.get(i), index)) {
        return true;
      }
    }
    LsmTreeVersion version = view.version();
    long hash = OpenSstableCache.hash(key);
    List<List<SstableMetadata>> levels = version.levels(index);
    List<SstableMetadata> level0 = levels.get(0);
    for (int i = 0; i < level0.size() && tombstoneSequence == 0; i++) {
      if (level0.get(i).covers(key) && search(tables, level0.get(i), hash)) {
        return true;
      }
    }
    for (int level = 1; level < LsmTreeVersion.LEVELS && tombstoneSequence == 0; level++) {
      List<SstableMetadata> sorted = levels.get(level);
      if (sorted.isEmpty()) {
        continue;
      }
      int at = LsmTreeVersion.firstReaching(sorted, key);
      if (at < sorted.size()
          && sorted.get(at).covers(key)
          && search(tables, sorted.get(at), hash)) {
        return true;
      }
    }
    return false;
  }

  private boolean search(Memtable memtable, int index) {
    MemtableRangeTombstones ranges = memtable.ranges(index);
    if (ranges != null) {
      tombstoneSequence = ranges.newest(key, sequence);
    }
    SkipList list = memtable.list(index);
    while (list != null && list.find(key, bound, found)) {
      if (isFinalVersion()) {
        return true;
      }
      if (bound == 0) {
        return false;
      }
    }
    return false;
  }

  private boolean search(OpenSstableCache tables, SstableMetadata table, long hash)
      throws IOException {
    if (table.ranges() > 0) {
      tombstoneSequence = tables.ranges(table.number()).newest(key, sequence);
    }
    while (tables.find(table.number(), key, hash, bound, found)) {
      if (isFinalVersion()) {
        return true;
      }
      if (bound == 0) {
        return false;
      }
    }
    return false;
  }

  /** Whether the version just found ends the search. If not, releases it. */
  private boolean isFinalVersion() {
    if (found.sequence() < tombstoneSequence) {
      found.release();
      bound = 0;
      return false;
    }
    if (found.kind() != LsmEntryType.MERGE) {
      return true;
    }
    sum += CounterValueCodec.at(found.valueMemory(), found.valueOffset());
    newest = hasDeltas ? newest : found.sequence();
    hasDeltas = true;
    bound = found.sequence() - 1;
    found.release();
    return false;
  }

  private boolean resolve() {
    if (!hasDeltas) {
      return true;
    }
    if (found.kind() == LsmEntryType.PUT) {
      int length = found.valueLength();
      long value =
          length == CounterValueCodec.BYTES
              ? CounterValueCodec.at(found.valueMemory(), found.valueOffset())
              : 0;
      found.release();
      if (length != CounterValueCodec.BYTES) {
        throw notACounter(key, length);
      }
      sum += value;
    } else {
      found.release();
    }
    return sum();
  }

  private boolean sum() {
    if (hasDeltas) {
      found.set(
          LsmEntryType.PUT,
          newest,
          MemorySegment.ofArray(CounterValueCodec.value(sum)),
          0,
          CounterValueCodec.BYTES);
    }
    return hasDeltas;
  }

  private static StoreException notACounter(byte[] key, int valueLength) {
    return new StoreException(
        StoreException.Kind.NO_COUNTER,
        "key "
            + java.util.HexFormat.of().formatHex(key)
            + " was incremented, but is not a counter: its value has "
            + valueLength
            + " bytes");
  }
}
