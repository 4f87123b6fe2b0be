package io.troupe.actors.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class NetworkDistanceTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  @Test
  void localTimeoutsStayAsTheyAre() {
    NodeId node = new NodeId(new UUID(0, 1));
    assertThat(NetworkDistance.toFarthest(SiteTopology.NONE, List.of(node)).extend(TIMEOUT, 4))
        .isEqualTo(TIMEOUT);
  }

  @Test
  void eachExchangeMayTakeTwiceTheRoundTrip() {
    assertThat(new NetworkDistance(Duration.ofMillis(50)).extend(TIMEOUT, 3))
        .isEqualTo(Duration.ofMillis(1_300));
  }

  @Test
  void aStalledMeasurementIsBounded() {
    assertThat(new NetworkDistance(Duration.ofHours(1)).extend(TIMEOUT, 1))
        .isEqualTo(Duration.ofSeconds(3));
  }
}
