package io.troupe.node.keys;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BrakeTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  private final Brake brake = new Brake();

  @Test
  void manyMachinesHaveNoMoreTriesAtOneUserAndLoseNoneByWaiting() {
    for (int i = 0; i < Brake.TRIES; i++) {
      assertThat(brake.take(List.of("machine " + i, "alice"), NOW)).isZero();
    }

    for (int i = 0; i < 2 * Brake.TRIES; i++) {
      assertThat(brake.take(List.of("other", "alice"), NOW.plusSeconds(3)))
          .isEqualTo(Duration.ofSeconds(7));
    }
    assertThat(brake.take(List.of("other", "bob"), NOW)).isZero();
    assertThat(brake.take(List.of("other", "alice"), NOW.plus(Brake.PAUSE))).isZero();
  }

  @Test
  void aCallThatWasOvertakenGainsNothing() {
    Instant now = Instant.ofEpochSecond(100_000);
    for (int i = 0; i < Brake.TRIES; i++) {
      assertThat(brake.take(List.of("alice"), now)).isZero();
    }

    assertThat(brake.take(List.of("alice"), now.minusMillis(1))).isPositive();
  }

  @Test
  void aClockThatIsSetBackHoldsNobodyUp() {
    Instant now = Instant.ofEpochSecond(100_000);
    assertThat(brake.take(List.of("alice"), now)).isZero();

    assertThat(brake.take(List.of("alice"), now.minusSeconds(3_600))).isZero();
  }
}
