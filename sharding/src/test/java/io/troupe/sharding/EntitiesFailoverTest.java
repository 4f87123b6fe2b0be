package io.troupe.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import io.troupe.actors.volume.AttributesAndLayout;
import io.troupe.actors.volume.VolumePolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests requests whose recipient stays silent and is then replaced as master. */
final class EntitiesFailoverTest {
  private static final NodeId SELF = new NodeId(new UUID(0, 1));
  private static final NodeId RECIPIENT = new NodeId(new UUID(0, 2));
  private static final NodeId SUCCESSOR = new NodeId(new UUID(0, 3));
  private static final FileId FILE = new FileId(new VolumeId(new UUID(9, 9)), FileId.ROOT_INODE);
  private static final Duration REQUEST_TIMEOUT = Duration.ofHours(1);
  private static final Duration LIMIT = Duration.ofSeconds(20);

  private final ActorTestKit kit = ActorTestKit.create();
  private final TestProbe<Object> region = kit.createTestProbe();
  private final Entities entities =
      Entities.over(
          kit.system(),
          SELF,
          Map.of(ShardedEntityTypes.FILE, region.ref(), ShardedEntityTypes.REPLICA, region.ref()));

  @BeforeEach
  void publishVolumeAndReplicaSet() {
    VolumePolicy policy = new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
    PartitionRecord group = PartitionRecord.first(List.of(RECIPIENT, SUCCESSOR));
    RegisteredVolume volume =
        new RegisteredVolume(
            FILE.volume(), "home", policy, List.of(group), VolumeRecord.State.ACTIVE);
    ClusterViewCache.get(kit.system())
        .publish(
            new ClusterView(
                new ViewVersion(1, 1),
                List.of(),
                List.of(volume),
                Optional.empty(),
                ProtocolVersions.FIRST,
                List.of(new ReplicaSet(1, group, false, List.of(), 0))));
    elect(RECIPIENT, 1);
  }

  @AfterEach
  void shutDown() {
    kit.shutdownTestKit();
  }

  @Test
  void failoverEndsARequestToAFile() {
    CompletionStage<Result<AttributesAndLayout>> reply =
        entities.ask(FILE, FileCommand.FinishCut::new, REQUEST_TIMEOUT);

    assertEndedByFailover(reply);
  }

  @Test
  void failoverEndsARequestToAReplica() {
    CompletionStage<Result<SyncedSizeAndMtime>> reply =
        entities.ask(OsdId.ofSet(1), FILE, ReplicaCommand.GetSyncedEnd::new, REQUEST_TIMEOUT);

    assertEndedByFailover(reply);
  }

  private void assertEndedByFailover(CompletionStage<?> reply) {
    region.receiveMessage(LIMIT);
    assertThat(reply).isNotDone();

    elect(SUCCESSOR, 2);

    assertThat(reply)
        .failsWithin(LIMIT)
        .withThrowableOfType(ExecutionException.class)
        .withCauseInstanceOf(TimeoutException.class);
  }

  /** As in a cluster, the cache learns the master only from its next look-up. */
  private void elect(NodeId master, long epoch) {
    MasterLocationCache masters = entities.masters();
    masters.setLookUp((group, members) -> masters.onMasterAnnounced(group, master, epoch));
  }
}
