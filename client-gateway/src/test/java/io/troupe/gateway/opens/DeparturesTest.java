package io.troupe.gateway.opens;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

final class DeparturesTest {
  private final Departures departures = new Departures();

  @Test
  void onlyWhatWentSinceAnOpenBeganCounts() {
    long first = departures.begins();
    departures.left(7, UnaryOperator.identity());
    long second = departures.begins();
    departures.left(8, UnaryOperator.identity());

    assertThat(departures.isLeftSince(first, 7)).isTrue();
    assertThat(departures.isLeftSince(first, 8)).isTrue();
    assertThat(departures.isLeftSince(first, 9)).isFalse();
    assertThat(departures.isLeftSince(second, 7)).isFalse();
    departures.ends(first);
    assertThat(departures.isLeftSince(second, 8)).isTrue();
  }

  @Test
  void whatCouldNotBeRememberedCounts() {
    long slow = departures.begins();
    for (long i = 0; i < 20_000; i++) {
      departures.left(i, UnaryOperator.identity());
    }
    long next = departures.begins();

    assertThat(departures.isLeftSince(slow, 0)).isTrue();
    assertThat(departures.isLeftSince(next, 0)).isFalse();
    assertThat(departures.isLeftSince(next, 19_999)).isFalse();
  }
}
