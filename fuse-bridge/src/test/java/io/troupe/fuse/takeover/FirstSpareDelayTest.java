package io.troupe.fuse.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FirstSpareDelayTest {
  @ParameterizedTest
  @CsvSource({"0, 30", "20, 30", "50, 52", "500, 120"})
  void theSpareStartsInTheFirstPauseWithinTheLimits(int busySeconds, int startSeconds) {
    FirstSpareDelay delay = new FirstSpareDelay();
    int age = 2;
    while (age < 1_000
        && !delay.isOver(
            Duration.ofSeconds(age), Duration.ofMillis(500L * Math.min(age, busySeconds)))) {
      age += 2;
    }

    assertThat(age).isEqualTo(startSeconds);
  }
}
