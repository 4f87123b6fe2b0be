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
public final class MemtableRangeTombstones {

  private record SizedList(FragmentedRangeTombstones list, int added, long bytes) {
    static SizedList of(FragmentedRangeTombstones list, int added) {
      return new SizedList(list, added, list.bytes());
    }
  }

  private volatile List<SizedList> lists = List.of(); // the largest first

  /**
   * Adds a tombstone. Writer only.
   *
   * @return the change in memory use, in bytes; may be negative
   */
  public long add(RangeTombstone tombstone) {
    List<SizedList> before = lists;
    List<SizedList> next = new ArrayList<>(before);
    var last = SizedList.of(FragmentedRangeTombstones.of(List.of(tombstone)), 1);
    while (!next.isEmpty() && next.getLast().added() <= last.added()) {
      SizedList previous = next.removeLast();
      last =
          SizedList.of(
              FragmentedRangeTombstones.union(List.of(previous.list(), last.list())),
              previous.added() + last.added());
    }
    next.add(last);
    lists = List.copyOf(next);
    return bytes(next) - bytes(before);
  }

  /** See {@link FragmentedRangeTombstones#newest}. */
  public long newest(byte[] key, long upTo) {
    long newest = 0;
    List<SizedList> now = lists;
    for (int i = 0; i < now.size(); i++) {
      newest = Math.max(newest, now.get(i).list().newest(key, upTo));
    }
    return newest;
  }

  /** Returns the union of the current tombstones. */
  public FragmentedRangeTombstones all() {
    List<SizedList> now = lists;
    return now.isEmpty()
        ? FragmentedRangeTombstones.NONE
        : FragmentedRangeTombstones.union(now.stream().map(SizedList::list).toList());
  }

  /** Returns the current lists without merging them. */
  public List<FragmentedRangeTombstones> lists() {
    return lists.stream().map(SizedList::list).toList();
  }

  private static long bytes(List<SizedList> lists) {
    long bytes = 0;
    for (SizedList list : lists) {
      bytes += list.bytes();
    }
    return bytes;
  }
}
