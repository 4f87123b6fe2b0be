package io.troupe.osd.set;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * A set of locations, with a bit for each: 32 KiB for a GiB of segments, however scattered they
 * are. No range may reach from one segment into the next. Not thread-safe.
 */
final class BlockBits {
  private final Map<Integer, BitSet> segments = new HashMap<>();

  void addAll(Ranges locations) {
    locations.forEach(
        (from, below) ->
            segments
                .computeIfAbsent(Ranges.segment(from), s -> new BitSet())
                .set(block(from), block(below)));
  }

  /** Those of some locations that are not among these. */
  Ranges absent(Ranges locations) {
    Ranges absent = new Ranges();
    locations.forEach(
        (from, below) -> {
          absent.add(from, below);
          BitSet all = segments.get(Ranges.segment(from));
          BitSet bits = all == null ? new BitSet() : all.get(block(from), block(below));
          for (int first = bits.nextSetBit(0); first >= 0; ) {
            int end = bits.nextClearBit(first);
            absent.remove(from + first, from + end);
            first = bits.nextSetBit(end);
          }
        });
    return absent;
  }

  /** Drops those in other segments. */
  void retain(IntPredicate inUse) {
    segments.keySet().removeIf(s -> !inUse.test(s));
  }

  private static int block(long location) {
    return (int) location;
  }
}
