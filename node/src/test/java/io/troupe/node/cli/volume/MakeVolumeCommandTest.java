package io.troupe.node.cli.volume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.node.NodeRegistrationFixtures;
import io.troupe.node.RegisteredNodeFixtures;
import io.troupe.node.cli.cluster.FaultToleranceSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MakeVolumeCommandTest {
  private static RegisteredVolume volume(int copies, int mrcs) {
    List<NodeId> nodes =
        LongStream.rangeClosed(1, mrcs).mapToObj(n -> new NodeId(new UUID(0, n))).toList();
    return new RegisteredVolume(
        new VolumeId(new UUID(0, 9)),
        "v",
        new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0).withReplicas(copies),
        List.of(PartitionRecord.first(nodes)),
        VolumeRecord.State.ACTIVE);
  }

  @Test
  void reportsDataAndMetadataReplicasSeparately() {
    assertThat(MakeVolumeCommand.describe(volume(1, 3), new Redundancy(1)))
        .isEqualTo(
            "volume v  object size 4.0 KiB, width 1, 1 copy of content, metadata in 1 partition on"
                + " 3 MRCs");
    assertThat(MakeVolumeCommand.describe(volume(3, 1), new Redundancy(3)))
        .isEqualTo(
            "volume v  object size 4.0 KiB, width 1, 3 copies of content, metadata in 1 partition"
                + " on 1 MRC");
  }

  @Test
  void acceptsOctalModes() {
    MakeVolumeCommand.ModeConverter mode = new MakeVolumeCommand.ModeConverter();

    assertThat(List.of(mode.convert("0"), mode.convert("755"), mode.convert("1777")))
        .containsExactly(0, 0755, 01777);
    assertThatThrownBy(() -> mode.convert("rwx")).hasMessageContaining("must be octal");
  }

  private static ClusterView cluster(int mrcs, int dirs, int hosts) {
    List<RegisteredNode> services = new ArrayList<>();
    for (int n = 1; n <= mrcs; n++) {
      NodeId node = new NodeId(new UUID(0, n));
      String address = "h" + (n % hosts) + ":" + n;
      var service =
          NodeRegistrationFixtures.create(
              node, List.of(Role.MRC, Role.OSD), address, Optional.empty(), 1, 1);
      services.add(RegisteredNodeFixtures.create(service, true, 0));
    }
    Optional<PartitionRecord> dir = dirs == 1 ? Optional.empty() : volume(1, dirs).partition(0);
    return new ClusterView(ViewVersion.NONE, services, List.of(), dir, 1, List.of());
  }

  @Test
  void twoReplicasSurviveALossOnlyWithAWitness() {
    ClusterView three = cluster(3, 3, 3);
    PartitionRecord all = three.keepers().orElseThrow();
    List<ReplicaSet> sets =
        List.of(new ReplicaSet(1, all, false, List.of(all.members().getLast()), 0));
    var view =
        new ClusterView(
            ViewVersion.NONE,
            three.services(),
            List.of(),
            three.keepers(),
            ProtocolVersions.NEWEST,
            sets);

    assertThat(FaultToleranceSummary.of(volume(2, 3), view))
        .endsWith("any 1 node (replicas: data 2 and a witness, metadata 3, DIR 3)");
    assertThat(FaultToleranceSummary.warning(2, view)).isEmpty();
    assertThat(FaultToleranceSummary.warning(2, cluster(2, 1, 2)).orElseThrow())
        .contains("third node");
    assertThat(FaultToleranceSummary.warning(1, cluster(2, 1, 2))).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "5, 5, 5, 5, 'any 2 nodes (replicas: data 5, metadata 5, DIR 5)'",
    "5, 4, 5, 5, 'any 1 node (replicas: data 5, metadata 4, DIR 5)'",
    "3, 3, 3, 1, 'share a host and can fail together'",
    "2, 3, 3, 5, 'unavailable if either is lost: upgrade all nodes'",
    "3, 3, 1, 5, 'requires 3 DIR replicas (replicas: data 3, metadata 3, DIR 1)'",
    "1, 1, 3, 5, 'may not survive the loss of a node (replicas: data 1, metadata 1, DIR 3);"
        + " that requires 3 replicas of each'",
  })
  void reportsFaultTolerance(int data, int metadata, int dirs, int hosts, String end) {
    assertThat(FaultToleranceSummary.of(volume(data, metadata), cluster(5, dirs, hosts)))
        .endsWith(end);
  }
}
