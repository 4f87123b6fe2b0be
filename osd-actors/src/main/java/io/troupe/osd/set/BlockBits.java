package io.troupe.osd.set;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * A set of locations, however scattered they are: a segment's are kept as ranges while they are
 * few, then with a bit for each. What finds no room is forgotten. No range may reach from one
 * segment into the next. Not thread-safe.
 */
final class BlockBits {
  /** They take as much as the bits of a segment of 256 MiB. */
  static final int MOST_RANGES = 100;

  /** Segments with bits, and those with ranges: at most some 16 MiB of each. */
  static final int MOST_SCATTERED = 2048;

  private static final int MOST_RANGES_IN_ALL = MOST_RANGES * MOST_SCATTERED;

  private final Map<Integer, Ranges> few = new HashMap<>();
  private final Map<Integer, BitSet> scattered = new HashMap<>();
  private int ranges;

  void addAll(Ranges locations) {
    locations.forEach(this::add);
  }

  private void add(long from, long below) {
    int segment = Ranges.segment(from);
    BitSet bits = scattered.get(segment);
    if (bits != null) {
      bits.set(block(from), block(below));
    } else if (ranges < MOST_RANGES_IN_ALL) {
      Ranges own = few.computeIfAbsent(segment, s -> new Ranges());
      ranges -= own.size();
      own.add(from, below);
      ranges += own.size();
      if (own.size() > MOST_RANGES && scattered.size() < MOST_SCATTERED) {
        few.remove(segment);
        ranges -= own.size();
        scattered.put(segment, new BitSet());
        addAll(own);
      }
    }
  }

  /** Those of some locations that are not among these. */
  Ranges absent(Ranges locations) {
    Ranges absent = new Ranges();
    locations.forEach(
        (from, below) -> {
          Ranges part = new Ranges();
          part.add(from, below);
          part.removeAll(few.getOrDefault(Ranges.segment(from), new Ranges()));
          BitSet all = scattered.get(Ranges.segment(from));
          BitSet bits = all == null ? new BitSet() : all.get(block(from), block(below));
          for (int first = bits.nextSetBit(0); first >= 0; ) {
            int end = bits.nextClearBit(first);
            part.remove(from + first, from + end);
            first = bits.nextSetBit(end);
          }
          absent.addAll(part);
        });
    return absent;
  }

  /** Drops those in other segments. */
  void retain(IntPredicate inUse) {
    scattered.keySet().removeIf(s -> !inUse.test(s));
    few.keySet().removeIf(s -> !inUse.test(s));
    ranges = few.values().stream().mapToInt(Ranges::size).sum();
  }

  private static int block(long location) {
    return (int) location;
  }
}
