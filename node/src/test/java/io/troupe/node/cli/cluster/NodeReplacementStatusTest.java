package io.troupe.node.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import io.troupe.node.NodeRegistrationFixtures;
import io.troupe.node.RegisteredNodeFixtures;
import io.troupe.node.ReplicaSetFixtures;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class NodeReplacementStatusTest {
  private static final NodeId A = new NodeId(new UUID(0, 1));
  private static final NodeId B = new NodeId(new UUID(0, 2));
  private static final NodeId C = new NodeId(new UUID(0, 3));
  private static final NodeId D = new NodeId(new UUID(0, 4));
  private static final PartitionRecord THREE = PartitionRecord.first(List.of(A, B, C));

  private static ClusterView view(PartitionRecord dir, List<ReplicaSet> sets, NodeId... online) {
    List<RegisteredNode> services =
        Stream.of(A, B, C, D)
            .map(
                n ->
                    RegisteredNodeFixtures.create(
                        NodeRegistrationFixtures.create(
                            n, List.of(Role.DIR, Role.OSD), n + ":1", Optional.empty(), 100, 100),
                        List.of(online).contains(n),
                        0))
            .toList();
    return new ClusterView(ViewVersion.NONE, services, List.of(), Optional.of(dir), 1, sets);
  }

  @Test
  void refusesImpossibleOrReplicaLosingReplacements() {
    assertThat(
            new NodeReplacementStatus(view(THREE, List.of(), A, B, C, D), A, D)
                .refusalReason()
                .orElseThrow())
        .contains("is online");
    assertThat(
            new NodeReplacementStatus(view(THREE, List.of(), B, C), A, D)
                .refusalReason()
                .orElseThrow())
        .contains("is offline");
    assertThat(
            new NodeReplacementStatus(view(THREE, List.of(), B, C), A, B)
                .refusalReason()
                .orElseThrow())
        .contains("already a member");
    assertThat(
            new NodeReplacementStatus(view(THREE, List.of(), C, D), A, D)
                .refusalReason()
                .orElseThrow())
        .contains("troupe recover");
  }

  @Test
  void resumesWithoutRepeatingRequests() {
    NodeReplacementStatus resumed =
        new NodeReplacementStatus(view(THREE.wanting(List.of(B, C, D)), List.of(), B, C, D), A, D);

    assertThat(new NodeReplacementStatus(view(THREE, List.of(), B, C, D), A, D).toRequest())
        .hasSize(1);
    assertThat(resumed.refusalReason()).isEmpty();
    assertThat(resumed.toRequest()).isEmpty();
    assertThat(resumed.pending()).hasSize(1);
  }

  @Test
  void doesNotWaitForASetThatLacksAnOsd() {
    ReplicaSet set =
        ReplicaSetFixtures.create(1, new PartitionRecord(9, List.of(C, D), List.of(A, C, D)));
    NodeReplacementStatus state =
        new NodeReplacementStatus(
            view(PartitionRecord.first(List.of(C, D)), List.of(set), C, D), A, D);

    assertThat(state.pending()).isEmpty();
    assertThat(state.blocked()).containsExactly("replica set 1 needs one more OSD");
  }
}
