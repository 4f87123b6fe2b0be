package io.troupe.osd.coding;

import io.troupe.osd.store.LiveBlockScan;
import io.troupe.osd.store.ReferencedBlockIndex;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;

/**
 * Counts the live blocks of all segments, and collects those of the segments that are to be coded,
 * in steps. {@link LiveBlockScan} decides which objects it has to read. Not thread-safe.
 */
final class SegmentScan {
  /** 16 MiB of checksums, for 16 GiB of data. More segments take more passes. */
  static final int MAX_COLLECTED = 64;

  private static final int OBJECTS_PER_STEP = 1024;

  private final LiveBlockScan scan;
  private final SegmentChanges changes;
  private final int below;
  private final IntPredicate isWanted;

  /** The preferred segments that have not been seen yet. */
  private final Set<Integer> awaited;

  private final Set<Integer> seen = new HashSet<>();
  private final NavigableMap<Integer, LiveBlocks> collected = new TreeMap<>();

  /**
   * Prepares a pass.
   *
   * @param below no later commit refers to further blocks of the segments with lower numbers
   * @param preferred those of them whose blocks are collected in any case
   * @param isWanted selects further ones
   */
  SegmentScan(
      ReferencedBlockIndex index,
      SegmentChanges changes,
      int below,
      List<Integer> preferred,
      IntPredicate isWanted) {
    this.awaited = new HashSet<>(preferred);

    this.changes = changes;
    this.below = below;
    this.isWanted = isWanted;
    changes.reset();
    this.scan = new LiveBlockScan(index);
    scan.include(preferred);
    scan.include(
        scan.counts().keySet().stream()
            .sorted()
            .filter(id -> id < below && isWanted.test(id))
            .limit(MAX_COLLECTED - preferred.size())
            .toList());
  }

  /** Works for a few milliseconds, and returns whether the pass is complete. */
  boolean step() {
    return scan.step(OBJECTS_PER_STEP, this::visit);
  }

  private void visit(ReferencedBlockIndex.Entry object) {
    AtomicBoolean isCollected = new AtomicBoolean();
    object.forEachRun(
        (from, to) -> isCollected.compareAndSet(false, collects(CodingSchedule.segmentOf(from))));
    if (isCollected.get()) {
      object.forEachBlock(this::collect);
    }
  }

  /** Returns whether the segment's blocks are collected. That is decided when it is first seen. */
  private boolean collects(int segment) {
    if (seen.add(segment)
        && scan.covers(segment)
        && segment < below
        && (awaited.remove(segment)
            || (collected.size() + awaited.size() < MAX_COLLECTED && isWanted.test(segment)))) {
      changes.watch(segment);
      collected.put(segment, new LiveBlocks());
    }
    return collected.containsKey(segment);
  }

  private void collect(int segment, int block, int checksum, boolean onlyLooksLikeZeros) {
    LiveBlocks blocks = collected.get(segment);
    if (blocks != null) {
      blocks.add(block, checksum, onlyLooksLikeZeros);
    }
  }

  int below() {
    return below;
  }

  /** Returns the number of live blocks by segment. */
  Map<Integer, Integer> counts() {
    return scan.counts();
  }

  NavigableMap<Integer, LiveBlocks> collected() {
    return collected;
  }
}
