package io.troupe.osd.set;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntPredicate;

/**
 * A set of numbers, as ranges; those that meet become one. Blocks are handed out one behind the
 * other, so that many of them are few ranges. Not thread-safe.
 */
final class Ranges {
  /** Takes a range. */
  @FunctionalInterface
  interface Visitor<E extends Exception> {
    void range(long from, long below) throws E;
  }

  /** The first number of each, and the one behind its last. */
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

  /** The lowest numbers, so many ranges or numbers at most. */
  Ranges first(int ranges, long numbers) {
    Ranges some = new Ranges();
    long left = numbers;
    for (Map.Entry<Long, Long> e : all.entrySet()) {
      if (left == 0 || some.all.size() == ranges) {
        break;
      }
      long n = Math.min(left, e.getValue() - e.getKey());
      some.all.put(e.getKey(), e.getKey() + n);
      left -= n;
    }
    return some;
  }

  /**
   * Of locations: closes gaps, the smallest first, until so many ranges are left. Those between
   * segments stay.
   *
   * @param settled so do those that reach behind this: blocks in them may be being written, and
   *     whoever copied one could put a part of it in the place of the whole
   */
  void coarsen(int most, long settled) {
    if (all.size() <= most) {
      return;
    }
    record Gap(long from, long below) {}
    List<Gap> gaps = new ArrayList<>();
    long end = -1;
    for (Map.Entry<Long, Long> e : all.headMap(settled, true).entrySet()) {
      if (end >= 0 && segment(end) == segment(e.getKey())) {
        gaps.add(new Gap(end, e.getKey()));
      }
      end = e.getValue();
    }
    gaps.sort(Comparator.comparingLong(g -> g.below() - g.from()));
    gaps.stream().limit(all.size() - most).forEach(g -> add(g.from(), g.below()));
  }

  /** Of locations: drops those in other segments. */
  void retain(IntPredicate segments) {
    all.keySet().removeIf(from -> !segments.test(segment(from)));
  }

  private static int segment(long location) {
    return (int) (location >>> 32);
  }

  int size() {
    return all.size();
  }

  void removeAll(Ranges others) {
    others.all.forEach(this::remove);
  }

  void addAll(Ranges others) {
    others.all.forEach(this::add);
  }

  boolean isEmpty() {
    return all.isEmpty();
  }

  /** The lowest number; {@link Long#MAX_VALUE} where there is none. */
  long first() {
    return all.isEmpty() ? Long.MAX_VALUE : all.firstKey();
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
