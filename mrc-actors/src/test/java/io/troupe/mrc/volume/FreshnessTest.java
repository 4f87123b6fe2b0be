package io.troupe.mrc.volume;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class FreshnessTest {
  private final Freshness freshness = new Freshness();

  @Test
  void nothingIsKnownBeforeTheMasterWasHeard() {
    freshness.reached(100);

    assertThat(freshness.isWithin(Long.MAX_VALUE, 0)).isFalse();
  }

  @Test
  void aCopyIsAsOldAsTheQuestionWhoseAnswerItHasReached() {
    freshness.heard(1_000, 7);
    freshness.reached(6);
    assertThat(freshness.isWithin(Long.MAX_VALUE, 1_001)).isFalse();

    freshness.reached(7);

    assertThat(freshness.isWithin(500, 1_500)).isTrue();
    assertThat(freshness.isWithin(500, 1_501)).isFalse();
  }

  /** Otherwise a replica that always lags slightly would never count as fresh. */
  @Test
  void aLaterAnswerDoesNotMoveTheGoal() {
    freshness.heard(1_000, 7);
    freshness.heard(2_000, 70);
    freshness.reached(8);

    assertThat(freshness.isWithin(0, 1_000)).isTrue();
    assertThat(freshness.isWithin(0, 2_000)).isFalse();
  }
}
