package io.troupe.mrc.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.mrc.ClusterViewFixtures;
import io.troupe.mrc.MrcNodeFixture;
import io.troupe.mrc.NodeRegistrationFixtures;
import io.troupe.mrc.volume.BlockingVolumeClient;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.ShardedEntityIds;
import io.troupe.sharding.ShardedEntityTypes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which replica of another partition a relaxed read uses. */
final class CrossPartitionStaleReaderTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(8, 1));
  private static final Duration AGE = Duration.ofSeconds(5);
  private static final NodeId OFFLINE = new NodeId(new UUID(8, 2));
  private static final NodeId ONLINE = new NodeId(new UUID(8, 3));

  @TempDir Path dir;

  private static RegisteredNode service(NodeId node, boolean online) {
    return new RegisteredNode(
        NodeRegistrationFixtures.create(node, List.of(Role.MRC), "h:1", Optional.empty(), 1, 1),
        online,
        0,
        0,
        false,
        false,
        0,
        false);
  }

  private static ClusterView view() {
    return ClusterViewFixtures.create(
        new ViewVersion(1, 1),
        List.of(service(OFFLINE, false), service(ONLINE, true)),
        List.of(
            new RegisteredVolume(
                VOLUME,
                "v",
                new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0),
                List.of(
                    PartitionRecord.first(List.of(ONLINE, OFFLINE, MrcNodeFixture.SELF)),
                    PartitionRecord.first(List.of(OFFLINE, ONLINE)),
                    PartitionRecord.first(List.of(ONLINE)),
                    PartitionRecord.first(List.of(OFFLINE))),
                VolumeRecord.State.ACTIVE)));
  }

  @Test
  void prefersLocalReplicaThenAnyOnlineReplica() {
    try (MrcNodeFixture node = MrcNodeFixture.start(dir)) {
      TestProbe<ShardingEnvelope<VolumeCommand>> region = node.probe();
      TestProbe<Result<VolumeUsage>> reader = node.probe();
      VolumeCommand.Read read = new VolumeCommand.GetUsage(reader.ref());
      Entities entities =
          Entities.over(
              node.system(), MrcNodeFixture.SELF, Map.of(ShardedEntityTypes.VOLUME, region.ref()));
      ClusterViewCache dirViewCache = ClusterViewCache.get(node.system());
      dirViewCache.publish(view());
      CrossPartitionStaleReader relaxedPartitionClient =
          new CrossPartitionStaleReader(entities, dirViewCache, AGE, AGE);

      for (int i = 0; i < 4; i++) {
        relaxedPartitionClient.forward(new PartitionId(VOLUME, i), read);
      }

      VolumeCommand relaxed = new VolumeCommand.Relaxed(AGE, read);
      assertThat(region.receiveSeveralMessages(3))
          .containsExactly(
              envelope(0, MrcNodeFixture.SELF, relaxed),
              envelope(1, ONLINE, relaxed),
              envelope(2, ONLINE, read));
      BlockingVolumeClient.assertFailed(
          Errno.EAGAIN, reader.receiveMessage(MrcNodeFixture.TIMEOUT));
    }
  }

  private static ShardingEnvelope<VolumeCommand> envelope(
      int partition, NodeId node, VolumeCommand command) {
    return new ShardingEnvelope<>(
        ShardedEntityIds.volume(new PartitionId(VOLUME, partition), node), command);
  }
}
