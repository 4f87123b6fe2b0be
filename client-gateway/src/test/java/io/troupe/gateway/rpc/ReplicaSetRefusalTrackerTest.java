package io.troupe.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class ReplicaSetRefusalTrackerTest {
  private static final OsdId SET = OsdId.ofSet(3);
  private static final NodeId ONE = new NodeId(new UUID(0, 1));
  private static final NodeId OTHER = new NodeId(new UUID(0, 2));

  private long nanos = 7;
  private final ReplicaSetRefusalTracker replicaSetRefusalTracker =
      new ReplicaSetRefusalTracker(() -> nanos);

  @Test
  void refusalsExpire() {
    replicaSetRefusalTracker.refused(SET, ONE);
    assertThat(replicaSetRefusalTracker.isRefusedBy(SET, ONE)).isTrue();
    assertThat(replicaSetRefusalTracker.isRefusedBy(SET, OTHER)).isFalse();

    nanos += Duration.ofSeconds(20).toNanos();

    assertThat(replicaSetRefusalTracker.isRefusedBy(SET, ONE)).isFalse();
  }

  @Test
  void successfulReplyClearsRefusals() {
    replicaSetRefusalTracker.refused(SET, ONE);
    replicaSetRefusalTracker.refused(SET, OTHER);

    replicaSetRefusalTracker.accepted(SET, ONE);
    assertThat(replicaSetRefusalTracker.isRefusedBy(SET, ONE)).isFalse();
    assertThat(replicaSetRefusalTracker.isRefusedBy(SET, OTHER)).isTrue();

    replicaSetRefusalTracker.served(SET);
    assertThat(replicaSetRefusalTracker.isRefusedBy(SET, OTHER)).isFalse();
  }
}
