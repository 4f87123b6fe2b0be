package io.troupe.mrc.placement;

import io.troupe.actors.fs.PartSplit;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Divides a part into ranges with equally many objects, and chooses a store for each. A range that
 * is still too large, as in a sparse file, is split again later. Pure.
 *
 * @param bytes the part's data, including what snapshots preserve
 * @param wantedRanges is exceeded or missed if the stores have no room for ranges of that size
 */
public record SplitPlanner(OsdId from, long bytes, long wantedRanges) {
  /** Suffices to divide a whole disk among sets of the usual bound. */
  public static final int MAX_RANGES = 32;

  /**
   * Returns two or more ranges, of which the first starts at 0; or none.
   *
   * @param endBytes the end of the file's data
   * @param stores in the order of preference
   */
  public List<PartSplit> plan(
      ReplicaLocationList layout, long endBytes, List<SpanPlanner.Store> stores) {
    int objectBytes = layout.striping().objectSizeBytes();
    long objects = layout.bytesOn(from, 0, endBytes) / objectBytes;
    int most =
        (int) Math.min(objects, Math.min(MAX_RANGES, SpanPlanner.MAX_PARTS - layout.osds().size()));
    List<OsdId> parts = List.of();
    for (int count = 2; count <= most && parts.size() < Math.max(2, wantedRanges); count++) {
      List<OsdId> chosen = choose(layout, stores, count);
      parts = chosen.size() == count ? chosen : parts;
    }
    List<PartSplit> ranges = new ArrayList<>();
    for (OsdId part : parts) {
      long before = objects * ranges.size() / parts.size();
      ranges.add(new PartSplit(objectAfter(layout, before * objectBytes, endBytes), part));
    }
    return ranges;
  }

  private List<OsdId> choose(
      ReplicaLocationList layout, List<SpanPlanner.Store> stores, int count) {
    long share = bytes / count + layout.striping().objectSizeBytes();
    Map<NodeId, Long> taken = new HashMap<>();
    List<OsdId> parts = new ArrayList<>();
    for (SpanPlanner.Store store : stores) {
      if (parts.size() < count
          && store.disks().stream()
              .allMatch(disk -> taken.getOrDefault(disk, 0L) + share <= store.freeBytes())) {
        PartNumbers.forSplit(layout, from, store.id()).ifPresent(parts::add);
        store.disks().forEach(disk -> taken.merge(disk, share, Long::sum));
      }
    }
    return parts;
  }

  /** Returns the first object before which the part has that many bytes. */
  private long objectAfter(ReplicaLocationList layout, long partBytes, long endBytes) {
    long low = 0;
    for (long high = layout.striping().objectOf(endBytes); low < high; ) {
      long middle = (low + high) >>> 1;
      if (layout.bytesOn(from, 0, middle * layout.striping().objectSizeBytes()) < partBytes) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
