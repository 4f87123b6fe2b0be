package io.troupe.actors.time;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class StallExcludingClockTest {
  private long realMillis = -77;
  private final StallExcludingClock clock =
      new StallExcludingClock(Duration.ofMillis(250), () -> realMillis * 1_000_000);

  @Test
  void followsRealTimeBetweenLateTicks() {
    realMillis += 490;
    assertThat(clock.millis()).isEqualTo(490);

    realMillis += 10;
    clock.tick();
    realMillis += 500;
    assertThat(clock.millis()).isEqualTo(1_000);
  }

  @Test
  void stopsWhileATickIsOverdue() {
    realMillis += 3_600_000;
    assertThat(clock.millis()).isEqualTo(750);

    clock.tick();
    realMillis += 10;
    assertThat(clock.millis()).isEqualTo(760);
  }

  @Test
  void aPauseLastsUntilTheNextTick() {
    realMillis += 100;
    clock.pause();
    realMillis += 500;
    clock.tick();
    realMillis += 10;

    assertThat(clock.millis()).isEqualTo(110);
  }
}
