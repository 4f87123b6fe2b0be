package io.troupe.osd.store;

import java.util.HashMap;
import java.util.Map;
import java.util.function.IntPredicate;

/** Freed blocks that wait to be returned to the disk, by segment. Not thread-safe. */
final class PendingFreeList {
  private final Map<Integer, BlockExtentList> bySegment = new HashMap<>();
  private long blocks;
  private int runs;

  void add(BlockExtentList freed) {
    freed.forEach(
        (location, count) -> {
          BlockExtentList ofSegment =
              bySegment.computeIfAbsent(BlockMap.segmentOf(location), id -> new BlockExtentList());
          runs -= ofSegment.size();
          runs += ofSegment.add(location, count).size();
        });
    blocks += freed.blocks();
  }

  long blocks() {
    return blocks;
  }

  long blocksOf(int segment) {
    BlockExtentList ofSegment = bySegment.get(segment);
    return ofSegment == null ? 0 : ofSegment.blocks();
  }

  int runs() {
    return runs;
  }

  /** Removes and returns the blocks of the chosen segments. */
  BlockExtentList take(IntPredicate isChosen) {
    BlockExtentList taken = new BlockExtentList();
    var entries = bySegment.entrySet().iterator();
    while (entries.hasNext()) {
      Map.Entry<Integer, BlockExtentList> entry = entries.next();
      if (isChosen.test(entry.getKey())) {
        taken.addAll(entry.getValue());
        runs -= entry.getValue().size();
        entries.remove();
      }
    }
    blocks -= taken.blocks();
    return taken;
  }
}
