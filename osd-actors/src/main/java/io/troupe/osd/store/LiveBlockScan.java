package io.troupe.osd.store;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Determines the live blocks of all segments, in steps. It reads only the objects of the segments
 * that have changed since they were counted, and of those that the caller includes. Without a
 * complete {@link SegmentIndex} it reads all objects. It misses no block that stays referenced. Not
 * thread-safe.
 */
public final class LiveBlockScan {
  /**
   * Merging the references of more segments would take over 8 MiB, so all objects are read instead.
   */
  private static final int MAX_MERGED_SEGMENTS = 4096;

  /**
   * Above this, and a quarter of all segments, one pass over all objects is faster than the seeks.
   */
  private static final int MANY_SEGMENTS = 1024;

  private final int maxMerged;
  private final ReferencedBlockIndex index;
  private final boolean isIndexed;
  private final Map<Integer, Integer> counts = new HashMap<>();
  private final Set<Integer> scanned = new TreeSet<>();
  private Optional<BackReferenceCursor> references = Optional.empty();
  private byte[] next = new byte[0];
  private boolean hasLostIndex;

  /** Reads the recorded counts. */
  public LiveBlockScan(ReferencedBlockIndex index) {
    this.index = index;
    this.isIndexed = index.segments().isComplete();
    if (isIndexed) {
      index
          .segments()
          .usage()
          .forEach(
              (id, usage) ->
                  usage
                      .liveBlocks()
                      .ifPresentOrElse(n -> counts.put(id, n), () -> scanned.add(id)));
    }
    this.maxMerged =
        Math.clamp((counts.size() + scanned.size()) / 4, MANY_SEGMENTS, MAX_MERGED_SEGMENTS);
  }

  boolean isIndexed() {
    return isIndexed;
  }

  /** Whether the scan visits all objects of a segment. */
  public boolean covers(int segment) {
    return !isIndexed || scanned.contains(segment);
  }

  /** Makes the scan visit all objects of these segments. Call it before the first step. */
  public void include(Collection<Integer> segments) {
    scanned.addAll(segments);
    segments.forEach(counts::remove);
  }

  /** Visits some objects, and returns whether the scan is complete. */
  public boolean step(int objects, Consumer<ReferencedBlockIndex.Entry> visitor) {
    if (!isIndexed || hasLostIndex || scanned.size() > maxMerged) {
      List<ReferencedBlockIndex.Entry> found = index.scan(next, objects);
      for (ReferencedBlockIndex.Entry object : found) {
        visit(object, visitor);
        next = object.successor();
      }
      return found.size() < objects;
    }
    boolean isDone = followReferences(objects, visitor);
    // A follower may have installed the snapshot of a master that is building its index again.
    hasLostIndex = !index.segments().isComplete();
    if (hasLostIndex) {
      scanned.forEach(counts::remove);
    }
    return isDone && !hasLostIndex;
  }

  private boolean followReferences(int objects, Consumer<ReferencedBlockIndex.Entry> visitor) {
    if (references.isEmpty()) {
      references = Optional.of(new BackReferenceCursor(index, scanned));
    }
    for (int i = 0; i < objects; i++) {
      Optional<BackReferenceCursor.Referrer> found = references.get().next();
      if (found.isEmpty()) {
        return true;
      }
      found.get().records().forEach(record -> visit(record, visitor));
    }
    return false;
  }

  private void visit(
      ReferencedBlockIndex.Entry object, Consumer<ReferencedBlockIndex.Entry> visitor) {
    object.forEachRun(
        (from, below) -> {
          if (covers(BlockMap.segmentOf(from))) {
            counts.merge(BlockMap.segmentOf(from), (int) (below - from), Integer::sum);
          }
        });
    visitor.accept(object);
  }

  /**
   * Returns the live blocks of the segments that have any; before the first step, the recorded
   * counts.
   */
  public Map<Integer, Integer> counts() {
    return counts;
  }
}
