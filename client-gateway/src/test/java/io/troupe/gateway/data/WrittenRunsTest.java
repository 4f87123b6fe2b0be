package io.troupe.gateway.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.Random;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

final class WrittenRunsTest {
  @Property(tries = 300)
  void findsTheBeginningOfTheRunThatEndsTheFile(@ForAll long seed) {
    Random random = new Random(seed);
    WrittenRuns runs = new WrittenRuns();
    BitSet written = new BitSet();
    for (int step = 0; step < 50; step++) {
      int begin = random.nextInt(100);
      if (random.nextInt(10) == 0) {
        runs.truncate(begin);
        written.clear(begin, 200);
      } else {
        int end = begin + random.nextInt(12);
        runs.add(begin, end);
        written.set(begin, end);
      }

      int size = random.nextInt(120);
      assertThat(runs.gaplessFrom(size)).isEqualTo(written.previousClearBit(size - 1) + 1);
    }
  }
}
