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
          int from = random.nextInt(NUMBERS);
          assertThat(ranges.covers(from, from + 3))
              .isEqualTo(expected.nextClearBit(from) >= from + 3);
          assertThat(ranges.end()).isEqualTo(expected.length());
        });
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
