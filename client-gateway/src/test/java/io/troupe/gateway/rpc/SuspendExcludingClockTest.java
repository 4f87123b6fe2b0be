package io.troupe.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class SuspendExcludingClockTest {
  private long millis = 123_456;
  private final SuspendExcludingClock clock = new SuspendExcludingClock(() -> millis * 1_000_000);

  @Test
  void aSuspensionCountsAsOneSecondWhicheverThreadWakesFirst() {
    millis += 500;
    clock.tick();

    millis += 3_600_000;
    assertThat(Duration.ofNanos(clock.nanos())).hasMillis(1_500);
    clock.tick();
    millis += 7;
    assertThat(Duration.ofNanos(clock.nanos())).hasMillis(1_507);
  }

  @Test
  void followsRealTimeOnceClosed() {
    clock.close();
    millis += 60_000;

    assertThat(Duration.ofNanos(clock.nanos())).hasSeconds(60);
  }
}
