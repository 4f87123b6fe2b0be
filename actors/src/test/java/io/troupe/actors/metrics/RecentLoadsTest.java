package io.troupe.actors.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

final class RecentLoadsTest {
  private static final long SECOND = 1_000_000_000;

  private final RecentLoads<Integer> loads = new RecentLoads<>();

  @Test
  void sumsOnlyTheLastCompleteSeconds() {
    for (int second = -5; second <= 0; second++) {
      loads.add(second * SECOND, 7, 1, 10, -second, 0);
    }

    assertThat(loads.sums(0)).isEqualTo(Map.of(7, new Load(3, 30, 3 + 2 + 1, 0)));
    assertThat(loads.sums(4 * SECOND)).isEmpty();
  }

  @Test
  void keepsCountingKnownKeysWhenItIsFull() {
    for (int key = 0; key < 2 * RecentLoads.MAX_KEYS; key++) {
      loads.add(0, key, 1, 0, 0, 0);
    }
    loads.add(0, 5, 1, 0, 0, 0);

    assertThat(loads.sums(SECOND)).hasSize(RecentLoads.MAX_KEYS);
    assertThat(RecentLoads.busiest(loads.sums(SECOND), 1))
        .containsExactly(Map.entry(5, new Load(2, 0, 0, 0)));
  }
}
