package io.troupe.osd.store;

import io.troupe.lsm.WriteBatch;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Counts the live blocks of changed segments, and finds their obsolete back references. Not
 * thread-safe.
 */
final class SegmentRecount {
  private static final int MAX_SEGMENTS = 1024;

  private final SegmentIndex index;

  /** Read before the objects, so that a concurrent change leaves the count invalid. */
  private final NavigableMap<Integer, Long> stamps = new TreeMap<>();

  private final Map<Integer, Integer> counts = new HashMap<>();
  private final BackReferenceCursor references;
  private final int end;

  /** Takes the first changed ones in a range of segments, which must all be settled. */
  SegmentRecount(ReferencedBlockIndex objects, int from, int below) {
    this.index = objects.segments();
    index.usage().subMap(from, below).entrySet().stream()
        .filter(e -> e.getValue().liveBlocks().isEmpty())
        .limit(MAX_SEGMENTS)
        .forEach(e -> stamps.put(e.getKey(), e.getValue().stamp()));
    this.references = new BackReferenceCursor(objects, stamps.keySet());
    this.end = stamps.size() < MAX_SEGMENTS ? below : stamps.lastKey() + 1;
  }

  /** Returns the first segment that is not covered. */
  int end() {
    return end;
  }

  boolean isDone() {
    return stamps.isEmpty();
  }

  /**
   * Reads or changes about as many records as given. The batch must be committed before the next
   * step.
   */
  WriteBatch step(int records) {
    WriteBatch batch = new WriteBatch().reclaiming();
    for (int i = 0; i < records && batch.size() < records && !isDone(); i++) {
      Optional<BackReferenceCursor.Referrer> object = references.next();
      if (object.isPresent()) {
        count(object.get(), batch);
      } else {
        Map.Entry<Integer, Long> first = stamps.pollFirstEntry();
        index.putCount(
            batch, first.getKey(), first.getValue(), counts.getOrDefault(first.getKey(), 0));
      }
    }
    return batch;
  }

  private void count(BackReferenceCursor.Referrer object, WriteBatch batch) {
    Set<Integer> obsolete = new HashSet<>(object.segments());
    for (ReferencedBlockIndex.Entry record : object.records()) {
      record.forEachRun(
          (from, below) -> {
            obsolete.remove(BlockMap.segmentOf(from));
            counts.merge(BlockMap.segmentOf(from), (int) (below - from), Integer::sum);
          });
    }
    obsolete.forEach(segment -> index.deleteReference(batch, segment, object.key()));
  }
}
