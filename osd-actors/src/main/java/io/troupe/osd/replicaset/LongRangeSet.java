package io.troupe.osd.replicaset;

import java.util.Map;
import java.util.TreeMap;

/**
 * A set of numbers, stored as merged ranges. Blocks are allocated sequentially, so many blocks need
 * few ranges. Not thread-safe.
 */
final class LongRangeSet {
  @FunctionalInterface
  interface Visitor<E extends Exception> {
    void range(long from, long below) throws E;
  }

  /** Maps each range's start to its exclusive end. */
  private final TreeMap<Long, Long> all = new TreeMap<>();

  void add(long from, long below) {
    if (from >= below) {
      return;
    }
    long first = from;
    long last = below;
    Map.Entry<Long, Long> before = all.floorEntry(first);
    if (before != null && before.getValue() >= first) {
      first = before.getKey();
      last = Math.max(last, before.getValue());
    }
    for (Map.Entry<Long, Long> next = all.ceilingEntry(first);
        next != null && next.getKey() <= last;
        next = all.ceilingEntry(first)) {
      last = Math.max(last, next.getValue());
      all.remove(next.getKey());
    }
    all.put(first, last);
  }

  void remove(long from, long below) {
    if (from >= below) {
      return;
    }
    Map.Entry<Long, Long> before = all.lowerEntry(from);
    if (before != null && before.getValue() > from) {
      all.put(before.getKey(), from);
      if (before.getValue() > below) {
        all.put(below, before.getValue());
        return;
      }
    }
    for (Map.Entry<Long, Long> next = all.ceilingEntry(from);
        next != null && next.getKey() < below;
        next = all.ceilingEntry(from)) {
      all.remove(next.getKey());
      if (next.getValue() > below) {
        all.put(below, next.getValue());
      }
    }
  }

  static int segment(long location) {
    return (int) (location >>> 32);
  }

  void addAll(LongRangeSet others) {
    others.all.forEach(this::add);
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  /** Returns the lowest number, or {@link Long#MAX_VALUE} if the set is empty. */
  long first() {
    return all.isEmpty() ? Long.MAX_VALUE : all.firstKey();
  }

  /** Returns the highest number plus one, or 0 if the set is empty. */
  long end() {
    return all.isEmpty() ? 0 : all.lastEntry().getValue();
  }

  boolean covers(long from, long below) {
    Map.Entry<Long, Long> range = all.floorEntry(from);
    return range != null && range.getValue() >= below;
  }

  /** Drops the lowest ranges until at most the given number remain. */
  void limit(int ranges) {
    while (all.size() > ranges) {
      all.pollFirstEntry();
    }
  }

  <E extends Exception> void forEach(Visitor<E> visitor) throws E {
    for (Map.Entry<Long, Long> e : all.entrySet()) {
      visitor.range(e.getKey(), e.getValue());
    }
  }

  @Override
  public String toString() {
    return all.toString();
  }
}
