package io.troupe.backup.catalog;

import io.troupe.backup.repository.BlobRef;
import io.troupe.backup.repository.Decoder;
import io.troupe.backup.repository.PackRange;
import io.troupe.backup.repository.Repository;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/** Reads leaf pages, and keeps the recently used ones. Thread-safe. */
public final class LeafCache {
  /** About 50 MB of heap. */
  private static final int MAX_LEAVES = 256;

  /**
   * Leaves are mostly read in the order in which they were written, so one request fetches several.
   */
  private static final int READ_AHEAD_BYTES = 512 << 10;

  private static final int MAX_RANGES = 16;
  private final Repository repository;
  private final SequencedMap<BlobRef, List<CatalogItem>> leaves =
      new LinkedHashMap<>(MAX_LEAVES, 0.75f, true);
  private final Deque<PackRange> ranges = new ArrayDeque<>();

  public LeafCache(Repository repository) {
    this.repository = repository;
  }

  /** Returns the items of a leaf, in order. */
  public synchronized List<CatalogItem> items(Leaf leaf) {
    List<CatalogItem> items = leaves.get(leaf.blob());
    if (items == null) {
      items = new Decoder(rangeOf(leaf.blob()).content(leaf.blob())).list(CatalogItem::decode);
      leaves.put(leaf.blob(), items);
      if (leaves.size() > MAX_LEAVES) {
        leaves.pollFirstEntry();
      }
    }
    return items;
  }

  private PackRange rangeOf(BlobRef blob) {
    for (PackRange range : ranges) {
      if (range.contains(blob)) {
        return range;
      }
    }
    PackRange range =
        repository.readRange(
            blob.pack(), blob.offset(), Math.max(blob.storedBytes(), READ_AHEAD_BYTES));
    ranges.addFirst(range);
    if (ranges.size() > MAX_RANGES) {
      ranges.removeLast();
    }
    return range;
  }
}
