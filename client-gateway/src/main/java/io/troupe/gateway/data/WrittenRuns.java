package io.troupe.gateway.data;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The highest contiguous ranges of a file that this client has written since its last truncate.
 * Forgetting a range is safe: the MRC then assumes that it may be a hole. Not thread-safe.
 */
final class WrittenRuns {
  /** Enough for the writes in flight, which complete in any order. */
  private static final int MAX_RUNS = 64;

  /** The end of each run by its beginning. Runs neither overlap nor touch. */
  private final NavigableMap<Long, Long> runs = new TreeMap<>();

  void add(long begin, long end) {
    if (begin >= end) {
      return;
    }
    Map.Entry<Long, Long> before = runs.floorEntry(begin);
    long from = before != null && before.getValue() >= begin ? before.getKey() : begin;
    Map.Entry<Long, Long> last = runs.floorEntry(end);
    long until = last == null ? end : Math.max(end, last.getValue());
    if (last != null && last.getKey() > from) {
      runs.subMap(from, false, end, true).clear();
    }
    runs.put(from, until);
    if (runs.size() > MAX_RUNS) {
      runs.pollFirstEntry();
    }
  }

  /** Forgets everything from the offset on. */
  void truncate(long offset) {
    runs.tailMap(offset, true).clear();
    runs.replaceAll((begin, end) -> Math.min(end, offset));
  }

  /** Returns the lowest offset from which every byte below the size was written. */
  long gaplessFrom(long sizeBytes) {
    Map.Entry<Long, Long> run = runs.lowerEntry(sizeBytes);
    return run != null && run.getValue() >= sizeBytes ? run.getKey() : sizeBytes;
  }
}
