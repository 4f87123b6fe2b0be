package io.troupe.sharding.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class BackfillTimeEstimatorTest {
  private final BackfillTimeEstimator times = new BackfillTimeEstimator();
  private Instant now = Instant.EPOCH;

  /** Advances time, reports a percentage, and returns the estimated seconds left. */
  private long left(int seconds, int percent) {
    now = now.plusSeconds(seconds);
    NodeId node = new NodeId(new UUID(0, 1));
    PartitionStatus p =
        new PartitionStatus(
            ReplicaSet.log(1), node, 1, 1, List.of(new MemberStatus(node, false, percent)));
    times.reported(p, now);
    return times.withEstimates(p, now).members().getFirst().secondsLeft();
  }

  @Test
  void extrapolatesFromAverageRate() {
    assertThat(left(0, 20)).isZero();
    assertThat(left(10, 20)).isZero();
    assertThat(left(10, 40)).isEqualTo(60);
    assertThat(left(20, 60)).isEqualTo(40);
    // The backfill stalls.
    assertThat(left(40, 60)).isEqualTo(80);
    assertThat(left(1, 100)).isZero();
  }

  @Test
  void estimateResetsAfterRestartOrExpiry() {
    assertThat(left(0, 20)).isZero();
    assertThat(left(10, 60)).isEqualTo(10);
    assertThat(left(10, 0)).isZero();
    assertThat(left(10, 50)).isEqualTo(10);
    times.retain(Set.of());
    assertThat(left(10, 60)).isZero();
  }
}
