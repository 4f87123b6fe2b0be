package io.troupe.osd.set;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.Seeds;
import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RangesTest {
  private static final int NUMBERS = 60;

  @Test
  void holdsWhatWasAddedAndNotRemoved() {
    Seeds.each(
        2_000,
        seed -> {
          Random random = new Random(seed);
          Ranges ranges = new Ranges();
          BitSet expected = new BitSet();
          for (int i = 0; i < 30; i++) {
            int from = random.nextInt(NUMBERS);
            int below = from + random.nextInt(NUMBERS - from + 1);
            if (random.nextBoolean()) {
              ranges.add(from, below);
              expected.set(from, below);
            } else {
              ranges.remove(from, below);
              expected.clear(from, below);
            }
            assertThat(numbers(ranges)).isEqualTo(expected);
          }
          int most = random.nextInt(NUMBERS);
          Ranges some = ranges.first(2, most);
          assertThat(numbers(some).cardinality()).isLessThanOrEqualTo(most);
          ranges.removeAll(some);
          expected.andNot(numbers(some));
          assertThat(numbers(ranges)).isEqualTo(expected);
        });
  }

  @Test
  void closesTheSmallestGapsWhereNobodyWrites() {
    Ranges ranges = new Ranges();
    for (int from : new int[] {0, 10, 13, 30, 32}) {
      ranges.add(from, from + 1);
    }

    ranges.coarsen(4, 31);
    assertThat(ranges).hasToString("{0=1, 10=14, 30=31, 32=33}");
    ranges.coarsen(1, 31);
    assertThat(ranges).hasToString("{0=31, 32=33}");
    ranges.add(1L << 32, (1L << 32) + 1);
    ranges.coarsen(1, Long.MAX_VALUE);
    assertThat(ranges.size()).as("one in each segment").isEqualTo(2);
  }

  private static BitSet numbers(Ranges ranges) {
    BitSet all = new BitSet();
    ranges.forEach(
        (from, below) -> {
          assertThat(all.get((int) Math.max(0, from - 1))).as("ranges that meet").isFalse();
          all.set((int) from, (int) below);
        });
    return all;
  }
}
