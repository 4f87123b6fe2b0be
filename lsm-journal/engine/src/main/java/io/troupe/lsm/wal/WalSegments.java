package io.troupe.lsm.wal;

import java.io.IOException;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Tracks the log's segments and their first sequence numbers: those that recovery needs, and older
 * ones retained for log tails. Thread-safe.
 */
public final class WalSegments {

  private final WalSegmentPool pool;
  private final long retainBytes;
  private final int segmentBytes;
  private final NavigableMap<Long, Long> starts = new TreeMap<>();

  /**
   * Creates an empty registry.
   *
   * @param retainBytes the amount of log to retain beyond what recovery needs
   */
  public WalSegments(WalSegmentPool pool, int segmentBytes, long retainBytes) {
    this.pool = pool;
    this.segmentBytes = segmentBytes;
    this.retainBytes = retainBytes;
  }

  /** Registers a segment. */
  synchronized void add(long number, long start) {
    starts.put(number, start);
  }

  /**
   * Recycles the segments that are neither needed nor retained, oldest first.
   *
   * @param needed the first segment that recovery needs
   * @param hasSpace whether the disk has space for retained segments
   * @return whether any segment was released
   */
  public boolean release(long needed, boolean hasSpace) throws IOException {
    long maxRetained = hasSpace ? retainBytes / segmentBytes : 0;
    boolean released = false;
    while (true) {
      long number;
      synchronized (this) {
        if (starts.isEmpty() || starts.firstKey() >= needed - maxRetained) {
          break;
        }
        // New readers no longer find the segment, and current ones detect its reuse.
        number = starts.pollFirstEntry().getKey();
      }
      pool.recycle(WalFormat.fileName(number));
      released = true;
    }
    if (released && !hasSpace && retainBytes > 0) {
      pool.shrink(); // spare files use as much space as retained segments
    }
    return released;
  }

  /** Returns the segment that holds or will hold a batch; empty if it was released. */
  synchronized OptionalLong segmentContaining(long sequence) {
    long found = -1;
    for (Map.Entry<Long, Long> segment : starts.entrySet()) {
      if (segment.getValue() > sequence) {
        break;
      }
      found = segment.getKey();
    }
    return found < 0 ? OptionalLong.empty() : OptionalLong.of(found);
  }

  /** Returns the next segment, if any. */
  synchronized OptionalLong after(long number) {
    Long next = starts.higherKey(number);
    return next == null ? OptionalLong.empty() : OptionalLong.of(next);
  }

  /** Whether a segment is still registered. */
  synchronized boolean has(long number) {
    return starts.containsKey(number);
  }

  /** The oldest sequence number that can be read. */
  public synchronized long oldest() {
    return starts.isEmpty() ? 0 : starts.firstEntry().getValue();
  }
}
