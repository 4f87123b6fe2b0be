package io.troupe.node.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.node.ClusterViewFixtures;
import io.troupe.node.NodeRegistrationFixtures;
import io.troupe.node.RegisteredNodeFixtures;
import io.troupe.sharding.ReplicationGroupIdFactory;
import io.troupe.sharding.group.GroupCatchUpStatus;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class NodeCatchUpStatusTest {
  private static final NodeId NODE = new NodeId(new UUID(0, 1));
  private static final List<NodeId> MEMBERS =
      List.of(NODE, new NodeId(new UUID(0, 2)), new NodeId(new UUID(0, 3)));
  private static final VolumeId VOLUME = new VolumeId(new UUID(7, 9));

  private static RegisteredNode at(NodeId node, String address) {
    return RegisteredNodeFixtures.create(
        NodeRegistrationFixtures.create(node, List.of(Role.MRC), address, Optional.empty(), 0, 0),
        true,
        0);
  }

  private static ClusterView view(VolumeRecord.State state) {
    return view(List.of(), MEMBERS, state);
  }

  private static ClusterView view(List<RegisteredNode> nodes, List<NodeId> members) {
    return view(nodes, members, VolumeRecord.State.ACTIVE);
  }

  private static ClusterView view(
      List<RegisteredNode> nodes, List<NodeId> members, VolumeRecord.State state) {
    RegisteredVolume volume =
        new RegisteredVolume(
            VOLUME,
            "v",
            new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0),
            List.of(PartitionRecord.first(members), PartitionRecord.first(members)),
            state);
    return ClusterViewFixtures.create(new ViewVersion(1, 1), nodes, List.of(volume));
  }

  private static GroupCatchUpStatus member(int partition, boolean complete, int percent) {
    PartitionId id = new PartitionId(VOLUME, partition);
    return new GroupCatchUpStatus(
        ReplicationGroupIdFactory.of(id), id.toString(), complete, percent);
  }

  @Test
  void unstartedMembersCountAsLagging() {
    ClusterView view = view(VolumeRecord.State.ACTIVE);

    assertThat(NodeCatchUpStatus.of(view, NODE, List.of())).isEqualTo(new NodeCatchUpStatus(2, 0));
    assertThat(NodeCatchUpStatus.of(view, NODE, List.of(member(0, false, 40))))
        .isEqualTo(new NodeCatchUpStatus(2, 0));
    assertThat(
            NodeCatchUpStatus.of(view, NODE, List.of(member(0, false, 40), member(1, true, 100))))
        .isEqualTo(new NodeCatchUpStatus(1, 40));
    assertThat(NodeCatchUpStatus.of(view, new NodeId(new UUID(0, 4)), List.of()))
        .isEqualTo(new NodeCatchUpStatus(0, 0));
  }

  @Test
  void aNodeWithANewDiskAwaitsOnlyWhatCanBeRebuilt() {
    NodeId reborn = new NodeId(new UUID(0, 4));
    List<RegisteredNode> nodes = List.of(at(NODE, "a:1"), at(reborn, "a:1"));

    assertThat(NodeCatchUpStatus.awaitsReplacement(view(nodes, MEMBERS), reborn)).isTrue();
    assertThat(NodeCatchUpStatus.awaitsReplacement(view(nodes, MEMBERS), NODE)).isFalse();
    assertThat(NodeCatchUpStatus.awaitsReplacement(view(nodes, List.of(NODE)), reborn)).isFalse();
  }

  /** If a majority of its members is lost, the volume's removal never finishes. */
  @Test
  void ignoresVolumesBeingRemoved() {
    List<GroupCatchUpStatus> withoutMaster = List.of(member(0, false, 0), member(1, false, 0));

    assertThat(
            NodeCatchUpStatus.of(view(VolumeRecord.State.REMOVING), NODE, withoutMaster)
                .partitions())
        .isZero();
    assertThat(NodeCatchUpStatus.of(ClusterView.EMPTY, NODE, withoutMaster).partitions()).isZero();
  }
}
