package io.troupe.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.junit.jupiter.api.Test;

class SeedsTest {

  @Test
  void runsEachSeedOnce() {
    Set<Long> seen = new ConcurrentSkipListSet<>();

    long count = Seeds.each(20, seed -> assertThat(seen.add(seed)).isTrue());

    assertThat(seen).hasSize(20).contains(1L, 20L);
    assertThat(count).isEqualTo(20);
  }

  @Test
  void tellsWhichSeedFailed() {
    assertThatThrownBy(() -> Seeds.each(20, seed -> assertThat(seed).isNotEqualTo(17)))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("-Dseed=17 repeats this");
  }

  @Test
  void findsARuleThatIsMissed() {
    assertThat(Seeds.anyFails(50, seed -> assertThat(seed).isLessThan(40))).isTrue();
    assertThat(Seeds.anyFails(50, seed -> assertThat(seed).isPositive())).isFalse();
  }

  @Test
  void anErrorIsNeitherAPassNorADetection() {
    Seeds.Run overflows =
        seed -> {
          throw new StackOverflowError();
        };

    assertThatThrownBy(() -> Seeds.each(20, overflows)).hasMessageContaining("repeats this");
    assertThatThrownBy(() -> Seeds.anyFails(20, overflows)).isInstanceOf(StackOverflowError.class);
  }
}
