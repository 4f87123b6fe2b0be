package io.troupe.lsm.compaction;

import io.troupe.lsm.entry.CounterValueCodec;
import io.troupe.lsm.entry.EntryCursor;
import io.troupe.lsm.entry.InternalKeyOrder;
import io.troupe.lsm.entry.LsmEntryType;
import io.troupe.lsm.range.FragmentedRangeTombstones;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/**
 * The compaction iterator: drops the versions that no reader can see. Entries are ordered by
 * ascending key, newest version first. Pure.
 *
 * <p>Snapshots divide the sequence numbers into stripes, and a reader sees the newest version in or
 * below its stripe. The filter therefore keeps the newest version per stripe, unless a range
 * tombstone in that stripe covers it. Counter deltas and their base value are summed only within a
 * stripe. A tombstone in the oldest stripe is dropped if no lower level has the key.
 *
 * <p>Retained versions are read in place; only sums use a separate buffer.
 */
public final class CompactionVersionFilter implements EntryCursor {

  private final EntryCursor source;
  private final long[] snapshots;
  private final FragmentedRangeTombstones ranges;
  private final LowerLevelKeyProbe deeper;
  private final MemorySegment sum = MemorySegment.ofArray(new byte[CounterValueCodec.BYTES]);

  private byte[] key = new byte[64]; // key of the current group of versions
  private int keyLength; // 0 initially, which matches no key
  private int stripe;
  private boolean complete; // the rest of the group is hidden
  private boolean hasPendingEntry; // the source is on an unprocessed version

  private boolean summed; // the current entry is a sum, not the source's entry
  private byte summedKind;
  private long summedSequence;

  /**
   * Creates a filter.
   *
   * @param source the input versions; closed with this filter
   * @param snapshots pinned sequence numbers, ascending
   * @param ranges the range tombstones of the input tables
   * @param deeper the levels below the output
   */
  public CompactionVersionFilter(
      EntryCursor source,
      long[] snapshots,
      FragmentedRangeTombstones ranges,
      LowerLevelKeyProbe deeper) {
    this.source = source;
    this.snapshots = snapshots;
    this.ranges = ranges;
    this.deeper = deeper;
  }

  /** Returns the input range tombstones that the output must keep. */
  public static FragmentedRangeTombstones ranges(
      FragmentedRangeTombstones read, long[] snapshots, LowerLevelKeyProbe deeper) {
    return read.keeping(
        (from, to, descending) -> {
          long[] retained = new long[descending.length];
          int count = 0;
          int last = -1;
          for (long sequence : descending) {
            int at = stripe(snapshots, sequence);
            if (at != last && !(at == 0 && !deeper.overlaps(from, to))) {
              retained[count++] = sequence;
            }
            last = at;
          }
          return Arrays.copyOf(retained, count);
        });
  }

  @Override
  public boolean next() throws IOException {
    summed = false;
    while (hasPendingEntry || source.next()) {
      hasPendingEntry = false;
      int at = stripe(snapshots, source.sequence());
      boolean same = isSameKey();
      if (same && at == stripe && complete) {
        continue;
      }
      if (!same) {
        saveKey();
      }
      stripe = at;
      complete = true;
      if (isCovered(at)) {
        continue;
      }
      byte kind = source.kind();
      if (kind == LsmEntryType.MERGE) {
        sumDeltas();
        return true;
      }
      if (kind == LsmEntryType.DELETE && at == 0 && !deeper.mayHave(key, keyLength)) {
        continue;
      }
      return true;
    }
    return false;
  }

  /** Sums a counter delta with the older versions in its stripe. */
  private void sumDeltas() throws IOException {
    long total = CounterValueCodec.at(source.valueMemory(), source.valueOffset());
    summedSequence = source.sequence();
    summedKind = LsmEntryType.MERGE;
    boolean more;
    while (true) {
      more = source.next();
      if (!more || !isSameKey()) {
        if (!deeper.mayHave(key, keyLength)) {
          summedKind = LsmEntryType.PUT; // no base value exists
        }
        break;
      }
      if (stripe(snapshots, source.sequence()) != stripe) {
        break;
      }
      if (isCovered(stripe) || source.kind() == LsmEntryType.DELETE) {
        summedKind = LsmEntryType.PUT;
        break;
      }
      if (source.kind() == LsmEntryType.PUT) {
        if (source.valueLength() == CounterValueCodec.BYTES) {
          total += CounterValueCodec.at(source.valueMemory(), source.valueOffset());
          summedKind = LsmEntryType.PUT;
        } else {
          complete = false; // not a counter: keep it, so that point reads report the error
        }
        break;
      }
      total += CounterValueCodec.at(source.valueMemory(), source.valueOffset());
    }
    hasPendingEntry = more;
    CounterValueCodec.put(sum, 0, total);
    summed = true;
  }

  private boolean isSameKey() {
    return InternalKeyOrder.same(key, keyLength, source.keyBuffer(), source.keyLength());
  }

  private void saveKey() {
    int length = source.keyLength();
    if (key.length < length) {
      key = new byte[2 * length];
    }
    System.arraycopy(source.keyBuffer(), 0, key, 0, length);
    keyLength = length;
  }

  /**
   * Whether a newer range tombstone hides the current version from every reader that could see it.
   */
  private boolean isCovered(int at) {
    if (ranges.isEmpty()) {
      return false;
    }
    long upTo = at < snapshots.length ? snapshots[at] : Long.MAX_VALUE;
    return ranges.newest(key, keyLength, upTo) > source.sequence();
  }

  private static int stripe(long[] snapshots, long sequence) {
    if (snapshots.length == 0) {
      return 0;
    }
    int at = Arrays.binarySearch(snapshots, sequence);
    return at >= 0 ? at : -at - 1;
  }

  @Override
  public byte[] keyBuffer() {
    return summed ? key : source.keyBuffer();
  }

  @Override
  public int keyLength() {
    return summed ? keyLength : source.keyLength();
  }

  @Override
  public long sequence() {
    return summed ? summedSequence : source.sequence();
  }

  @Override
  public byte kind() {
    return summed ? summedKind : source.kind();
  }

  @Override
  public MemorySegment valueMemory() {
    return summed ? sum : source.valueMemory();
  }

  @Override
  public long valueOffset() {
    return summed ? 0 : source.valueOffset();
  }

  @Override
  public int valueLength() {
    return summed ? CounterValueCodec.BYTES : source.valueLength();
  }

  @Override
  public void close() {
    source.close();
  }
}
