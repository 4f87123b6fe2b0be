package io.troupe.node.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterPolicies;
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
import io.troupe.sharding.directory.RepairForecast;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class SpaceReportTest {
  private static final List<PartitionStatus> REPORTS =
      List.of(
          new PartitionStatus(
              ReplicaSet.log(1),
              node(1),
              1,
              1,
              Stream.of(1, 2, 3).map(n -> new MemberStatus(node(n), true, 100)).toList(),
              400));

  private static NodeId node(int n) {
    return new NodeId(new UUID(0, n));
  }

  private static RegisteredNode osd(int n, String host, long freeBytes, boolean isOnline) {
    return RegisteredNodeFixtures.create(
        NodeRegistrationFixtures.create(
            node(n), List.of(Role.OSD), host + ":" + n, Optional.empty(), 1_000, freeBytes),
        isOnline,
        0);
  }

  private static ClusterView view(RegisteredNode third, RegisteredNode spare) {
    PartitionRecord members = PartitionRecord.first(List.of(node(1), node(2), node(3)));
    RegisteredVolume volume =
        new RegisteredVolume(
            new VolumeId(new UUID(1, 1)),
            "v",
            new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0).withReplicas(3),
            List.of(members),
            VolumeRecord.State.ACTIVE);
    return new ClusterView(
        ViewVersion.NONE,
        List.of(osd(1, "a", 600, true), osd(2, "b", 600, true), third, spare),
        List.of(volume),
        Optional.empty(),
        0,
        List.of(ReplicaSetFixtures.create(1, members)));
  }

  private static List<String> warnings(RegisteredNode third, RegisteredNode spare) {
    ClusterView view = view(third, spare);
    return new SpaceReport(
            view, ClusterPolicies.NONE, new RepairForecast(view, ClusterPolicies.NONE, REPORTS))
        .warnings();
  }

  @Test
  void warnsBeforeALossThatCouldNotBeRepaired() {
    assertThat(warnings(osd(3, "c", 500, true), osd(4, "d", 500, true))).isEmpty();
    assertThat(warnings(osd(3, "c", 500, true), osd(4, "d", 380, true)))
        .singleElement()
        .asString()
        .contains("the loss of OSD c:3 could not be repaired", "add a disk to host c");
  }

  @Test
  void namesTheHostThatLimitsAVolume() {
    assertThat(warnings(osd(3, "c", 0, true), osd(4, "a", 900, true)))
        .singleElement()
        .asString()
        .contains("volume v has 0 B left", "add a disk to host c,");
  }

  @Test
  void saysWhyARepairWaits() {
    RegisteredNode lost = osd(3, "c", 500, false).gone(true);

    assertThat(ClusterHealthWarnings.of(view(lost, osd(4, "d", 380, true)), REPORTS))
        .anyMatch(line -> line.contains("no eligible OSD has enough free space for set 1"));
    assertThat(ClusterHealthWarnings.of(view(lost, osd(4, "a", 900, true)), REPORTS))
        .anyMatch(line -> line.contains("have a replica already: add a disk to host c"));
    assertThat(ClusterHealthWarnings.of(view(lost, osd(4, "d", 900, true)), REPORTS))
        .anyMatch(line -> line.endsWith("backfill is queued"));
  }
}
