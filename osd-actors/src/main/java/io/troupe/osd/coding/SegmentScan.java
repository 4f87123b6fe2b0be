package io.troupe.osd.coding;

import io.troupe.osd.store.ReferencedBlockIndex;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;

/**
 * One pass over the object index, in steps. It counts the live blocks of all segments, and collects
 * those of the segments that are to be coded. Blocks move only from a key to a later one, so a pass
 * misses none that stays referenced. Not thread-safe.
 */
final class SegmentScan {
  /** 16 MiB of checksums, for 16 GiB of data. More segments take more passes. */
  static final int MAX_COLLECTED = 64;

  private static final int OBJECTS_PER_STEP = 1024;

  private final ReferencedBlockIndex index;
  private final SegmentChanges changes;
  private final int below;
  private final IntPredicate isWanted;

  /** The preferred segments that have not been seen yet. */
  private final Set<Integer> awaited;

  private final Map<Integer, Integer> counts = new HashMap<>();
  private final NavigableMap<Integer, LiveBlocks> collected = new TreeMap<>();
  private byte[] next = new byte[0];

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
    this.index = index;
    this.changes = changes;
    this.below = below;
    this.isWanted = isWanted;
    changes.reset();
  }

  /** Works for a few milliseconds, and returns whether the pass is complete. */
  boolean step() {
    List<ReferencedBlockIndex.Entry> objects = index.scan(next, OBJECTS_PER_STEP);
    for (ReferencedBlockIndex.Entry object : objects) {
      AtomicBoolean isCollected = new AtomicBoolean();
      object.forEachRun(
          (from, to) ->
              isCollected.compareAndSet(
                  false, count((int) (from >>> Integer.SIZE), (int) (to - from))));
      if (isCollected.get()) {
        object.forEachBlock(this::collect);
      }
      next = object.successor();
    }
    return objects.size() < OBJECTS_PER_STEP;
  }

  /** Returns whether the segment's blocks are collected. That is decided when it is first seen. */
  private boolean count(int segment, int blocks) {
    if (segment <= 0) {
      return false; // blocks that are marked as lost
    }
    if (counts.merge(segment, blocks, Integer::sum) == blocks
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
    return counts;
  }

  NavigableMap<Integer, LiveBlocks> collected() {
    return collected;
  }
}
