package io.troupe.mrc.placement;

import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.fs.ReplicaLocationList.Span;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Plans one extension of a layout. A span takes at most half of the free space of any disk, so
 * spans get shorter as the disks fill, and a file can use nearly all space. A plan reserves nothing
 * and never fails: a sparse file may exceed the cluster, and only a write gets ENOSPC. Pure.
 */
public final class SpanPlanner {
  /** The stripe width of later spans, unless the volume's is greater. */
  public static final int WIDTH = 4;

  /** More than the replica sets of 360 full disks. The layout must fit in a message. */
  static final int MAX_PARTS = 4096;

  /** Every size report rewrites the inode, so only a file with many parts gets many spans. */
  private static final int SPANS_PER_PART = 16;

  private static final int MIN_SPAN_LIMIT = 256;
  static final int MAX_SPANS = 4096;

  private static final int MAX_SPANS_PER_PLAN = 24;

  /** Spans double the file up to this length, and later add an eighth. */
  private static final long MAX_DOUBLING_BYTES = 4L << 30;

  /** Far lower weights mark the stores that placement uses only as a last resort. */
  private static final double MIN_RELATIVE_WEIGHT = 1e-4;

  /**
   * An OSD or replica set that can take a span.
   *
   * @param disks the OSDs that each write goes to
   * @param boundBytes the size from which it takes no new data
   */
  public record Store(
      OsdId id, List<NodeId> disks, long freeBytes, double weight, long boundBytes) {
    public Store withFreeBytes(long bytes) {
      return new Store(id, disks, bytes, weight, boundBytes);
    }
  }

  private final ReplicaLocationList layout;
  private final List<Store> stores;
  private final long objectBytes;
  private final int width;
  private final List<OsdId> parts;

  /** The last column of each store. */
  private final Map<OsdId, Integer> columns = new HashMap<>();

  /** The objects that are placed on each disk, but not yet written. */
  private final Map<NodeId, Long> expected = new HashMap<>();

  /** Creates a planner that prefers the stores in the given order. */
  public SpanPlanner(ReplicaLocationList layout, List<Store> stores) {
    this.layout = layout;
    this.stores = new ArrayList<>(stores);
    this.objectBytes = layout.striping().objectSizeBytes();
    this.width = Math.max(WIDTH, layout.striping().width());
    this.parts = new ArrayList<>(layout.osds());
    for (int column = 0; column < parts.size(); column++) {
      columns.put(parts.get(column).store(), column);
    }
  }

  /** Returns the stores that are worth asking for their free space. */
  public List<Store> shortlist() {
    List<Store> found = new ArrayList<>();
    int used = 0;
    int others = 0;
    for (Store store : stores) {
      if (columnOf(store) >= 0 ? used++ < 8 * width : others++ < 4 * WIDTH) {
        found.add(store);
      }
    }
    return found;
  }

  /**
   * Returns the next version of the layout. Without stores, its last span only gets longer.
   *
   * @param writtenBytes the stores' free space accounts for the file up to here
   * @param fixedBytes objects below this offset keep their places
   * @param wantedBytes the least length of the new layout
   */
  public ReplicaLocationList plan(long writtenBytes, long fixedBytes, long wantedBytes) {
    long start = Math.max(1, Math.ceilDiv(fixedBytes, objectBytes));
    long wanted = Math.max(start + 1, Math.ceilDiv(wantedBytes, objectBytes));
    for (Store store : stores) {
      parts.stream()
          .filter(part -> part.store().equals(store.id()))
          .forEach(
              part -> expect(store, layout.bytesOn(part, writtenBytes, fixedBytes) / objectBytes));
    }
    List<Span> spans = new ArrayList<>(layout.endingAt(start));
    for (int left = MAX_SPANS_PER_PLAN; start < wanted; left--) {
      Span next =
          (spans.size()
                      < Math.clamp((long) SPANS_PER_PART * parts.size(), MIN_SPAN_LIMIT, MAX_SPANS)
                  ? nextSpan(start, Math.ceilDiv(wanted - start, left))
                  : Optional.<Span>empty())
              .orElse(new Span(Math.max(wanted, start + start / 4), spans.getLast().columns()));
      // A spread file stays closed to older clients, because a split may be running.
      if (next.columns().equals(spans.getLast().columns())
          && (spans.size() > 1 || !layout.isSpread())) {
        spans.removeLast();
      }
      spans.add(next);
      start = next.endObject();
      Collections.rotate(stores, -width);
    }
    return ReplicaLocationList.ofSpans(layout.version() + 1, layout.striping(), parts, spans);
  }

  /** Returns nothing if no store has space. */
  private Optional<Span> nextSpan(long start, long minObjects) {
    long objects = Math.min(start, Math.max(MAX_DOUBLING_BYTES / objectBytes, start / 8));
    List<Store> chosen = choose(suitable(objects), start);
    for (Store store : chosen) {
      long share = Math.max(MAX_DOUBLING_BYTES, store.boundBytes() / 2) / objectBytes;
      objects = Math.min(objects, share * chosen.size());
      for (NodeId disk : store.disks()) {
        long sharers = chosen.stream().filter(other -> other.disks().contains(disk)).count();
        objects = Math.min(objects, room(store) / 2 * chosen.size() / sharers);
      }
    }
    long length = Math.max(objects, Math.max(minObjects, chosen.size()));
    chosen.forEach(store -> expect(store, Math.ceilDiv(length, chosen.size())));
    return chosen.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Span(start + length, chosen.stream().map(this::columnOf).sorted().toList()));
  }

  /** Leaves out the stores that would make the span much shorter than the others allow. */
  private List<Store> suitable(long objects) {
    List<Store> usable = stores.stream().filter(s -> room(s) > 0 && mayUse(s, MAX_PARTS)).toList();
    double weight = usable.stream().mapToDouble(Store::weight).max().orElse(0);
    List<Store> preferred =
        usable.stream().filter(s -> s.weight() >= weight * MIN_RELATIVE_WEIGHT).toList();
    long room = preferred.stream().mapToLong(this::room).max().orElse(0);
    return preferred.stream().filter(s -> room(s) >= Math.min(objects, room / 2)).toList();
  }

  /**
   * A file depends on all its parts, so it gets new ones only each time it has grown eightfold, or
   * if too few of its stores are suitable.
   */
  private List<Store> choose(List<Store> suitable, long start) {
    long firstSpans = Math.max(1, start * objectBytes / ReplicaLocationList.FIRST_SPAN_BYTES);
    int doublings = Long.SIZE - 1 - Long.numberOfLeadingZeros(firstSpans);

    List<Store> chosen = new ArrayList<>();
    add(chosen, suitable, width, layout.striping().width() + WIDTH * (1 + doublings / 3));
    add(chosen, suitable, width, MAX_PARTS);
    return chosen;
  }

  private void add(List<Store> chosen, List<Store> suitable, int count, int maxParts) {
    for (Store store : suitable) {
      if (chosen.size() < count && !chosen.contains(store) && mayUse(store, maxParts)) {
        chosen.add(store);
        if (columnOf(store) < 0) {
          columns.put(store.id(), parts.size());
          parts.add(PartNumbers.forGrowth(layout, store.id()));
        }
      }
    }
  }

  private boolean mayUse(Store store, int maxParts) {
    return columnOf(store) >= 0 || (parts.size() < maxParts && store.id().canNameParts());
  }

  private int columnOf(Store store) {
    return columns.getOrDefault(store.id(), -1);
  }

  private void expect(Store store, long objects) {
    store.disks().forEach(disk -> expected.merge(disk, objects, Long::sum));
  }

  /** Returns how many more objects fit. */
  private long room(Store store) {
    return store.freeBytes() / objectBytes
        - store.disks().stream().mapToLong(d -> expected.getOrDefault(d, 0L)).max().orElse(0);
  }
}
