package io.troupe.lsm.range;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of range tombstones, split into sorted, disjoint fragments. Each fragment lists
 * the sequence numbers of the tombstones that cover it, newest first.
 *
 * <p>A lookup takes two binary searches and allocates nothing.
 */
public final class FragmentedRangeTombstones {

  /** The empty set. */
  public static final FragmentedRangeTombstones NONE =
      new FragmentedRangeTombstones(new byte[0][], new byte[0][], new long[0][]);

  private final byte[][] from; // start key of each fragment
  private final byte[][] to;
  private final long[][] sequences; // descending

  private FragmentedRangeTombstones(byte[][] from, byte[][] to, long[][] sequences) {
    this.from = from;
    this.to = to;
    this.sequences = sequences;
  }

  /** Fragments the given tombstones, which may be in any order. */
  public static FragmentedRangeTombstones of(Collection<RangeTombstone> tombstones) {
    if (tombstones.isEmpty()) {
      return NONE;
    }
    List<RangeTombstone> sorted = new ArrayList<>(tombstones);
    sorted.sort(Comparator.comparing(RangeTombstone::from, Arrays::compareUnsigned));
    var boundaries = new TreeSet<byte[]>(Arrays::compareUnsigned);
    for (RangeTombstone tombstone : sorted) {
      boundaries.add(tombstone.from());
      boundaries.add(tombstone.to());
    }
    var result = new Builder();
    var open =
        new PriorityQueue<RangeTombstone>(
            Comparator.comparing(RangeTombstone::to, Arrays::compareUnsigned));
    var live = new TreeSet<Long>(Comparator.reverseOrder());
    int next = 0;
    byte[] start = new byte[0];
    for (byte[] boundary : boundaries) {
      if (!live.isEmpty()) {
        result.add(start, boundary, live.stream().mapToLong(Long::longValue).toArray());
      }
      boolean ended = false;
      for (RangeTombstone first = open.peek();
          first != null && Arrays.compareUnsigned(first.to(), boundary) <= 0;
          first = open.peek()) {
        open.remove();
        ended = true;
      }
      if (ended) {
        live.clear(); // rebuild: tombstones of one batch share a sequence number
        open.forEach(tombstone -> live.add(tombstone.sequence()));
      }
      while (next < sorted.size() && Arrays.equals(sorted.get(next).from(), boundary)) {
        RangeTombstone tombstone = sorted.get(next++);
        open.add(tombstone);
        live.add(tombstone.sequence());
      }
      start = boundary;
    }
    return result.build();
  }

  /** Returns the union of several sets. */
  public static FragmentedRangeTombstones union(List<FragmentedRangeTombstones> lists) {
    List<FragmentedRangeTombstones> nonEmpty =
        lists.stream().filter(list -> !list.isEmpty()).toList();
    if (nonEmpty.size() < 2) {
      return nonEmpty.isEmpty() ? NONE : nonEmpty.getFirst();
    }
    List<RangeTombstone> all = new ArrayList<>();
    nonEmpty.forEach(list -> all.addAll(list.all()));
    return of(all);
  }

  public boolean isEmpty() {
    return from.length == 0;
  }

  /** How many fragments there are. */
  public int size() {
    return from.length;
  }

  /** Returns the approximate memory use. */
  public long bytes() {
    long bytes = 0;
    for (int i = 0; i < from.length; i++) {
      bytes += 80L + from[i].length + to[i].length + (long) Long.BYTES * sequences[i].length;
    }
    return bytes;
  }

  /** Returns one tombstone per fragment and sequence number, ordered by key, then newest first. */
  public List<RangeTombstone> all() {
    List<RangeTombstone> all = new ArrayList<>();
    for (int i = 0; i < from.length; i++) {
      for (long sequence : sequences[i]) {
        all.add(new RangeTombstone(from[i], to[i], sequence));
      }
    }
    return all;
  }

  /**
   * The sequence number of the newest delete that covers a key and is not newer than {@code upTo};
   * 0 when there is none.
   */
  public long newest(byte[] key, long upTo) {
    return newest(key, key.length, upTo);
  }

  /** Like {@link #newest(byte[], long)}, for the first {@code length} bytes of the array. */
  public long newest(byte[] key, int length, long upTo) {
    int at = fragment(key, length);
    return at < 0 ? 0 : newestOf(at, upTo);
  }

  /** Returns the index of the fragment that contains a key, or -1. */
  public int fragment(byte[] key, int length) {
    int low = 0;
    int high = to.length;
    while (low < high) { // find the first fragment that ends after the key
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(to[middle], 0, to[middle].length, key, 0, length) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low < from.length
            && Arrays.compareUnsigned(from[low], 0, from[low].length, key, 0, length) <= 0
        ? low
        : -1;
  }

  /** The newest delete of a fragment that is not newer than {@code upTo}; 0 when there is none. */
  public long newestOf(int fragment, long upTo) {
    long[] descending = sequences[fragment];
    if (descending[0] <= upTo) {
      return descending[0];
    }
    int low = 1;
    int high = descending.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (descending[middle] > upTo) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low < descending.length ? descending[low] : 0;
  }

  /** Returns a fragment's inclusive start key. */
  public byte[] from(int fragment) {
    return from[fragment];
  }

  /** Returns a fragment's exclusive end key. */
  public byte[] to(int fragment) {
    return to[fragment];
  }

  /**
   * Whether every key of a range is covered by a delete with a sequence number above {@code above}
   * and up to {@code upTo}.
   *
   * @param closed whether {@code last} belongs to the range
   */
  public boolean cover(byte[] first, byte[] last, boolean closed, long above, long upTo) {
    int at = fragment(first, first.length);
    while (at >= 0 && at < from.length && newestOf(at, upTo) > above) {
      int order = Arrays.compareUnsigned(to[at], last);
      if (order > 0 || (order == 0 && !closed)) {
        return true;
      }
      at = at + 1 < from.length && Arrays.equals(to[at], from[at + 1]) ? at + 1 : -1;
    }
    return false;
  }

  /** Returns the tombstones clipped to a range. A null {@code end} means no upper bound. */
  public FragmentedRangeTombstones within(byte[] first, byte @Nullable [] end) {
    var result = new Builder();
    for (int i = firstEndingAfter(first); i < from.length; i++) {
      if (end != null && Arrays.compareUnsigned(from[i], end) >= 0) {
        break;
      }
      byte[] start = Arrays.compareUnsigned(from[i], first) < 0 ? first : from[i];
      byte[] stop = end != null && Arrays.compareUnsigned(to[i], end) > 0 ? end : to[i];
      result.add(start, stop, sequences[i]);
    }
    return result.build();
  }

  /** Returns the index of the first fragment that ends after a key. */
  private int firstEndingAfter(byte[] key) {
    int low = 0;
    int high = to.length;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Arrays.compareUnsigned(to[middle], key) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** A filter on the tombstones of a fragment. */
  public interface Choice {
    /** Returns the sequence numbers to keep, descending, or none to drop the fragment. */
    long[] keep(byte[] from, byte[] to, long[] descending);
  }

  /** Filters the tombstones, and merges adjacent fragments with equal sequence numbers. */
  public FragmentedRangeTombstones keeping(Choice choice) {
    var result = new Builder();
    for (int i = 0; i < from.length; i++) {
      long[] retained = choice.keep(from[i], to[i], sequences[i]);
      if (retained.length > 0) {
        result.add(from[i], to[i], retained);
      }
    }
    return result.build();
  }

  /** Collects fragments in order, merging adjacent ones with equal sequence numbers. */
  private static final class Builder {
    private final List<byte[]> from = new ArrayList<>();
    private final List<byte[]> to = new ArrayList<>();
    private final List<long[]> sequences = new ArrayList<>();

    void add(byte[] start, byte[] end, long[] descending) {
      if (!to.isEmpty()
          && Arrays.equals(to.getLast(), start)
          && Arrays.equals(sequences.getLast(), descending)) {
        to.set(to.size() - 1, end);
        return;
      }
      from.add(start);
      to.add(end);
      sequences.add(descending);
    }

    FragmentedRangeTombstones build() {
      return from.isEmpty()
          ? NONE
          : new FragmentedRangeTombstones(
              from.toArray(byte[][]::new),
              to.toArray(byte[][]::new),
              sequences.toArray(long[][]::new));
    }
  }
}
