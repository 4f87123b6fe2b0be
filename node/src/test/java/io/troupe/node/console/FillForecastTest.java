package io.troupe.node.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class FillForecastTest {
  private final FillForecast forecast = new FillForecast();

  private void add(int minute, long capacityBytes, long freeBytes) {
    forecast.add(Instant.ofEpochSecond(60L * minute), capacityBytes, freeBytes);
  }

  @Test
  void extrapolatesAfterTenMinutes() {
    add(0, 1_000, 900);
    add(9, 1_000, 810);
    assertThat(forecast.json()).isEmpty();

    add(10, 1_000, 800);
    assertThat(forecast.json()).containsEntry("secondsUntilFull", 80 * 60L);
  }

  @Test
  void aLostDiskIsNoGrowth() {
    add(0, 2_000, 1_800);
    add(10, 1_000, 900);
    add(20, 1_000, 900);

    assertThat(forecast.json()).isEqualTo(Map.of("observedSeconds", 600L));
  }
}
