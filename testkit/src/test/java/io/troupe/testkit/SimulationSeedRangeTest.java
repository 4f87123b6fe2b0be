package io.troupe.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SimulationSeedRangeTest {
  @ParameterizedTest
  @CsvSource({"4, 4", "20, 20", "50, 20", "1111, 28", "10000, 250"})
  void fortyConsecutiveSamplesCoverExactlyTheFullRange(long count, long sampleSize) {
    Set<Long> covered = new TreeSet<>();

    for (int choice = -3; choice < 37; choice++) {
      SimulationSeedRange sample = SimulationSeedRange.sample(count, choice);
      assertThat(sample.size()).isEqualTo(sampleSize);
      LongStream.rangeClosed(sample.first(), sample.last()).forEach(covered::add);
    }

    assertThat(covered).hasSize((int) count).startsWith(1L).endsWith(count);
  }
}
