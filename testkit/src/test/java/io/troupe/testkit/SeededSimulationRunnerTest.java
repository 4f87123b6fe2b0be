package io.troupe.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.Test;

class SeededSimulationRunnerTest {

  @Test
  void runsEachSeedOnce() {
    Set<Long> seen = new ConcurrentSkipListSet<>();

    long count = SeededSimulationRunner.each(20, seed -> assertThat(seen.add(seed)).isTrue());

    assertThat(seen).hasSize(20).contains(1L, 20L);
    assertThat(count).isEqualTo(20);
  }

  @Test
  void reportsFailingSeed() {
    assertThatThrownBy(
            () -> SeededSimulationRunner.each(20, seed -> assertThat(seed).isNotEqualTo(17)))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("-Dseed=17 repeats this");
  }

  @Test
  void anyFailsFindsFailingSeed() {
    assertThat(SeededSimulationRunner.anyFails(50, seed -> assertThat(seed).isLessThan(40)))
        .isTrue();
    assertThat(SeededSimulationRunner.anyFails(50, seed -> assertThat(seed).isPositive()))
        .isFalse();
  }

  @Test
  void anErrorIsNeitherAPassNorADetection() {
    SeededSimulationRunner.Run overflows =
        seed -> {
          throw new StackOverflowError();
        };

    assertThatThrownBy(() -> SeededSimulationRunner.each(20, overflows))
        .hasMessageContaining("repeats this");
    assertThatThrownBy(() -> SeededSimulationRunner.anyFails(20, overflows))
        .isInstanceOf(StackOverflowError.class);
  }
}
