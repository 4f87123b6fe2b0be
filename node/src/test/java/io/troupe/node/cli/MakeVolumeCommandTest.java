package io.troupe.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.directory.ServiceStatus;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.node.config.Configuration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MakeVolumeCommandTest {
  private static VolumeRecord volume(int copies, int mrcs) {
    List<NodeId> nodes =
        LongStream.rangeClosed(1, mrcs).mapToObj(n -> new NodeId(new UUID(0, n))).toList();
    return new VolumeRecord(
        new VolumeId(new UUID(0, 9)),
        "v",
        new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0).withReplicas(copies),
        List.of(PartitionRecord.first(nodes)),
        VolumeRecord.State.ACTIVE);
  }

  @Test
  void copiesOfContentAreToldBesideThoseOfMetadata() {
    assertThat(MakeVolumeCommand.made(volume(1, 3)))
        .isEqualTo(
            "volume v  object size 4.0 KiB, width 1, 1 copy of content, metadata in 1 partition on"
                + " 3 MRCs");
    assertThat(MakeVolumeCommand.made(volume(3, 1)))
        .isEqualTo(
            "volume v  object size 4.0 KiB, width 1, 3 copies of content, metadata in 1 partition"
                + " on 1 MRC");
  }

  @Test
  void takesTheModesThatChmodTakes() {
    MakeVolumeCommand.ModeConverter mode = new MakeVolumeCommand.ModeConverter();

    assertThat(List.of(mode.convert("0"), mode.convert("755"), mode.convert("1777")))
        .containsExactly(0, 0755, 01777);
    assertThatThrownBy(() -> mode.convert("rwx")).hasMessageContaining("must be octal");
  }

  private static DirectoryView cluster(int mrcs, int dirs, int hosts) {
    List<ServiceStatus> services = new ArrayList<>();
    for (int n = 1; n <= mrcs; n++) {
      NodeId node = new NodeId(new UUID(0, n));
      String address = "h" + (n % hosts) + ":" + n;
      var service = new ServiceRecord(node, List.of(Role.MRC), address, Optional.empty(), 1, 1);
      services.add(new ServiceStatus(service, true, 0));
    }
    Optional<PartitionRecord> dir = dirs == 1 ? Optional.empty() : volume(1, dirs).partition(0);
    return new DirectoryView(ViewVersion.NONE, services, List.of(), dir, 1, List.of());
  }

  private static int metadataReplicas(Map<String, String> settings, int replicas, int mrcs) {
    Config config = Configuration.load(Optional.empty(), settings, ConfigFactory.empty());
    return MakeVolumeCommand.defaultMetadataReplicas(config, replicas, cluster(mrcs, 1, 1));
  }

  @ParameterizedTest
  @CsvSource({"3, 5, 3", "3, 2, 1", "3, 0, 1", "1, 3, 1", "2, 3, 3", "2, 2, 1", "5, 4, 3"})
  void metadataReplicasFollowDataReplicasUnlessSet(int replicas, int mrcs, int expected) {
    Map<String, String> one = Map.of("troupe.volume.metadata-replicas", "1");

    assertThat(metadataReplicas(Map.of(), replicas, mrcs)).isEqualTo(expected);
    assertThat(metadataReplicas(one, replicas, mrcs)).isOne();
  }

  @ParameterizedTest
  @CsvSource({
    "5, 5, 5, 5, 'any 2 nodes (replicas: data 5, metadata 5, DIR 5)'",
    "5, 4, 5, 5, 'any 1 node (replicas: data 5, metadata 4, DIR 5)'",
    "3, 3, 3, 1, 'share a host and can fail together'",
    "2, 3, 3, 5, 'data 2, metadata 3, DIR 3); that takes 3 of each'",
    "3, 3, 1, 5, 'data 3, metadata 3, DIR 1); that takes 3 of each'",
  })
  void saysWhatTheVolumeSurvives(int data, int metadata, int dirs, int hosts, String end) {
    assertThat(MakeVolumeCommand.faultTolerance(volume(data, metadata), cluster(5, dirs, hosts)))
        .endsWith(end);
  }
}
