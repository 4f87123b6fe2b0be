package io.troupe.osd.store;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.StoreException;
import java.util.Optional;

/**
 * Detects data that occupies no segment block: inline data, and migrating files whose new location
 * the MRC does not know yet.
 */
final class InlineOrMigratingDataDetector {
  /**
   * The result of a scan.
   *
   * @param puts see {@link ObjectIndex#puts}
   */
  private record ScanResult(boolean hasData, long puts) {}

  private final ObjectIndex index;
  private final SegmentBlockAllocator segmentAllocator;

  /** The last result, which is a few seconds old; empty if it is unknown. */
  private volatile Optional<ScanResult> last = Optional.empty();

  InlineOrMigratingDataDetector(ObjectIndex index, SegmentBlockAllocator segmentAllocator) {
    this.index = index;
    this.segmentAllocator = segmentAllocator;
  }

  /** Scans the index. Call it periodically. */
  void refresh() {
    if (segmentAllocator.liveBlocks() > 0) {
      last = Optional.empty();
      return;
    }
    long puts = index.puts(); // read first, so that objects added during the scan count
    try (Cursor objects = index.allObjects()) {
      last = Optional.of(new ScanResult(objects.next() || index.needsRecords(), puts));
    } catch (StoreException e) {
      last = Optional.empty();
    }
  }

  /**
   * Returns whether a store without live blocks may still have data, or empty while that is
   * unknown.
   */
  Optional<Boolean> hasData() {
    return last.map(f -> f.hasData() || f.puts() != index.puts());
  }
}
