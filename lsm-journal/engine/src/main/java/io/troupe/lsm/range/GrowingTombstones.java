package io.troupe.lsm.range;

import java.util.ArrayList;
import java.util.List;

/**
 * The range tombstones of a memtable, with one writer and concurrent readers.
 *
 * <p>They are held in lists of doubling sizes, and lists of equal size are merged as in a binary
 * counter. An insertion rebuilds a logarithmic number of lists; a lookup searches each list. Each
 * state is immutable and published atomically.
 */
public final class GrowingTombstones {

  private record Counted(RangeTombstones list, int added, long bytes) {
    static Counted of(RangeTombstones list, int added) {
      return new Counted(list, added, list.bytes());
    }
  }

  private volatile List<Counted> lists = List.of(); // the largest first

  /**
   * Adds a tombstone. Writer only.
   *
   * @return the change in memory use, in bytes; may be negative
   */
  public long add(RangeTombstone tombstone) {
    List<Counted> before = lists;
    List<Counted> next = new ArrayList<>(before);
    var last = Counted.of(RangeTombstones.of(List.of(tombstone)), 1);
    while (!next.isEmpty() && next.getLast().added() <= last.added()) {
      Counted previous = next.removeLast();
      last =
          Counted.of(
              RangeTombstones.union(List.of(previous.list(), last.list())),
              previous.added() + last.added());
    }
    next.add(last);
    lists = List.copyOf(next);
    return bytes(next) - bytes(before);
  }

  public boolean isEmpty() {
    return lists.isEmpty();
  }

  /** See {@link RangeTombstones#newest}. */
  public long newest(byte[] key, long upTo) {
    long newest = 0;
    List<Counted> now = lists;
    for (int i = 0; i < now.size(); i++) {
      newest = Math.max(newest, now.get(i).list().newest(key, upTo));
    }
    return newest;
  }

  /** Returns the union of the current tombstones. */
  public RangeTombstones all() {
    List<Counted> now = lists;
    return now.isEmpty()
        ? RangeTombstones.NONE
        : RangeTombstones.union(now.stream().map(Counted::list).toList());
  }

  /** Returns the current lists without merging them. */
  public List<RangeTombstones> lists() {
    return lists.stream().map(Counted::list).toList();
  }

  private static long bytes(List<Counted> lists) {
    long bytes = 0;
    for (Counted list : lists) {
      bytes += list.bytes();
    }
    return bytes;
  }
}
