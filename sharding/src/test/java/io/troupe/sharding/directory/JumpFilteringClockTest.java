package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

final class JumpFilteringClockTest {
  private Instant shown = Instant.EPOCH;
  private final JumpFilteringClock clock =
      new JumpFilteringClock(() -> shown, Duration.ofSeconds(5));

  private Duration passes(Duration time) {
    Instant before = clock.instant();
    shown = shown.plus(time);
    return Duration.between(before, clock.instant());
  }

  @Test
  void ignoresClockJumps() {
    assertThat(passes(Duration.ofSeconds(1))).hasSeconds(1);
    assertThat(passes(Duration.ofHours(2))).isZero();
    assertThat(passes(Duration.ofSeconds(1))).hasSeconds(1);
    assertThat(passes(Duration.ofHours(-3))).isZero();
    assertThat(passes(Duration.ofSeconds(1))).hasSeconds(1);
  }
}
