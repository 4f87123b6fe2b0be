package io.troupe.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.MemberStatus;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.node.NodeRegistrationFixtures;
import io.troupe.node.RegisteredNodeFixtures;
import io.troupe.node.ReplicaSetFixtures;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class MissingReplicaCounterTest {
  private static final NodeId A = new NodeId(new UUID(0, 1));
  private static final NodeId B = new NodeId(new UUID(0, 2));
  private static final NodeId C = new NodeId(new UUID(0, 3));
  private static final PartitionRecord GROUP = PartitionRecord.first(List.of(A, B, C));

  private static RegisteredNode service(NodeId node, boolean online) {
    return RegisteredNodeFixtures.create(
        NodeRegistrationFixtures.create(node, List.of(Role.OSD), "h:1", Optional.empty(), 100, 50),
        online,
        0);
  }

  private static List<Long> missing(boolean allOnline, PartitionStatus... reports) {
    RegisteredVolume volume =
        new RegisteredVolume(
            new VolumeId(new UUID(1, 1)),
            "v",
            new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0),
            List.of(GROUP, GROUP),
            VolumeRecord.State.ACTIVE);
    ClusterView view =
        new ClusterView(
            new ViewVersion(1, 1),
            List.of(service(A, true), service(B, true), service(C, allOnline)),
            List.of(volume),
            Optional.of(GROUP),
            1,
            List.of(
                ReplicaSetFixtures.create(1, GROUP),
                ReplicaSetFixtures.create(2, GROUP).beginning(true)));
    MissingReplicaCounter missing = new MissingReplicaCounter(view, List.of(reports));
    return List.of(missing.data(), missing.metadata(), missing.dir());
  }

  @Test
  void aHealthyClusterMissesNone() {
    assertThat(missing(true)).containsExactly(0L, 0L, 0L);
  }

  @Test
  void anOfflineNodeCountsInEachGroupThatIsInUse() {
    assertThat(missing(false)).containsExactly(1L, 2L, 1L);
  }

  @Test
  void aReplicaIsMissingUntilItsBackfillEnds() {
    List<MemberStatus> members =
        List.of(
            new MemberStatus(A, true, 100),
            new MemberStatus(B, true, 100),
            new MemberStatus(C, true, 40));

    assertThat(missing(true, new PartitionStatus(ReplicaSet.log(1), A, 1, 1, members)))
        .containsExactly(1L, 0L, 0L);
  }
}
