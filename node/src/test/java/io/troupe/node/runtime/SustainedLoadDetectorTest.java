package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SustainedLoadDetectorTest {
  private final SustainedLoadDetector detector = new SustainedLoadDetector();

  /** Whether the detector reports a sustained load in one of these seconds. */
  private boolean run(int seconds, int millisPerSecond) {
    return Stream.generate(() -> Duration.ofMillis(millisPerSecond))
        .limit(seconds)
        .anyMatch(used -> detector.record(Duration.ofSeconds(1), used));
  }

  @Test
  void ignoresHeartbeats() {
    assertThat(run(1_000, 150)).isFalse();
  }

  @Test
  void ignoresShortCommandsWithPausesBetweenThem() {
    for (int command = 0; command < 100; command++) {
      assertThat(run(1, 1_000)).isFalse();
      assertThat(run(4, 0)).isFalse();
    }
  }

  @Test
  void reportsABusyCoreInTheSecondSecondAlsoAfterALongPause() {
    assertThat(run(1_000, 0)).isFalse();

    assertThat(run(1, 1_000)).isFalse();
    assertThat(run(1, 1_000)).isTrue();
  }
}
