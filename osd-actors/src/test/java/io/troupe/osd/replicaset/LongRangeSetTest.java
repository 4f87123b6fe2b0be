package io.troupe.osd.replicaset;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.testkit.SeededSimulationRunner;
import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.Test;

class LongRangeSetTest {
  private static final int NUMBERS = 60;

  @Test
  void holdsWhatWasAddedAndNotRemoved() {
    SeededSimulationRunner.each(
        2_000,
        seed -> {
          Random random = new Random(seed);
          LongRangeSet longRangeSet = new LongRangeSet();
          BitSet expected = new BitSet();
          for (int i = 0; i < 30; i++) {
            int from = random.nextInt(NUMBERS);
            int below = from + random.nextInt(NUMBERS - from + 1);
            if (random.nextBoolean()) {
              longRangeSet.add(from, below);
              expected.set(from, below);
            } else {
              longRangeSet.remove(from, below);
              expected.clear(from, below);
            }
            assertThat(numbers(longRangeSet)).isEqualTo(expected);
          }
          int from = random.nextInt(NUMBERS);
          assertThat(longRangeSet.covers(from, from + 3))
              .isEqualTo(expected.nextClearBit(from) >= from + 3);
          assertThat(longRangeSet.end()).isEqualTo(expected.length());
        });
  }

  private static BitSet numbers(LongRangeSet longRangeSet) {
    BitSet all = new BitSet();
    longRangeSet.forEach(
        (from, below) -> {
          assertThat(all.get((int) Math.max(0, from - 1))).as("ranges that meet").isFalse();
          all.set((int) from, (int) below);
        });
    return all;
  }
}
