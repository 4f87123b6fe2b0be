package io.troupe.osd.coding;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Tells the coder what clients have written and freed since it last scanned the index. Thread-safe.
 */
final class SegmentChanges {
  private final AtomicLong writtenBytes = new AtomicLong();

  /** The number of freed blocks by segment. Guarded by this. */
  private final Map<Integer, Long> freedCounts = new HashMap<>();

  /** The freed blocks of the segments that are about to be coded. Guarded by this. */
  private final Map<Integer, BitSet> watched = new HashMap<>();

  void written(long bytes) {
    writtenBytes.addAndGet(bytes);
  }

  long writtenBytes() {
    return writtenBytes.get();
  }

  /**
   * Returns the number of freed blocks by segment. The last scan may have seen some of them as free
   * already.
   */
  synchronized Map<Integer, Long> freedCounts() {
    return new HashMap<>(freedCounts);
  }

  /** Must be called before the blocks become unreadable. */
  synchronized void freed(int segment, int firstBlock, int blocks) {
    freedCounts.merge(segment, (long) blocks, Long::sum);
    BitSet freed = watched.get(segment);
    if (freed != null) {
      freed.set(firstBlock, firstBlock + blocks);
    }
  }

  /** Starts over, because a new scan begins. */
  synchronized void reset() {
    writtenBytes.set(0);
    freedCounts.clear();
    watched.clear();
  }

  synchronized void watch(int segment) {
    watched.put(segment, new BitSet());
  }

  /** Returns the blocks of a watched segment that have been freed. */
  synchronized BitSet freedIn(int segment) {
    return (BitSet) watched.getOrDefault(segment, new BitSet()).clone();
  }
}
