package io.troupe.sharding.joining;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class FencedNodesTest {
  private static final NodeId A = new NodeId(new UUID(0, 1));
  private static final NodeId B = new NodeId(new UUID(0, 2));
  private static final NodeId C = new NodeId(new UUID(0, 3));
  private static final NodeId D = new NodeId(new UUID(0, 4));

  @Test
  void mergesListsExceptThoseOfFencedNodes() {
    FencedNodes fenced = new FencedNodes();

    fenced.merge(A, List.of(new PeerProbeResult.Resident(B, "b:1")));
    fenced.merge(D, List.of(new PeerProbeResult.Resident(C, "c:1")));
    fenced.merge(B, List.of(new PeerProbeResult.Resident(A, "a:1")));

    assertThat(fenced.nodes()).containsExactlyInAnyOrder(B, C);
  }
}
