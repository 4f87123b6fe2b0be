package io.troupe.sharding.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumePolicy;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.ClusterViewFixtures;
import io.troupe.sharding.Entities;
import io.troupe.sharding.ShardedEntityTypes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests requests to a replicated partition whose master is unknown. */
final class UnknownMasterTest {
  private static final NodeId SELF = new NodeId(new UUID(0, 1));
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(9, 9)), 0);
  private static final Duration LIMIT = Duration.ofSeconds(20);

  private final ActorTestKit kit = ActorTestKit.create();
  private final TestProbe<ShardingEnvelope<VolumeCommand>> volumes = kit.createTestProbe();
  private final Entities entities =
      Entities.over(kit.system(), SELF, Map.of(ShardedEntityTypes.VOLUME, volumes.ref()));

  @BeforeEach
  void makeVolume() {
    VolumePolicy policy = new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0);
    PartitionRecord both = PartitionRecord.first(List.of(SELF, new NodeId(new UUID(0, 2))));
    RegisteredVolume volume =
        new RegisteredVolume(
            PARTITION.volume(), "home", policy, List.of(both), VolumeRecord.State.ACTIVE);
    ClusterViewCache.get(kit.system())
        .publish(ClusterViewFixtures.create(new ViewVersion(1, 1), List.of(), List.of(volume)));
  }

  @AfterEach
  void end() {
    kit.shutdownTestKit();
  }

  private CompletionStage<Result<Long>> ask(Duration limit) {
    return entities.ask(PARTITION, VolumeCommand.GetPosition::new, limit);
  }

  @Test
  void askSucceedsOnceMasterIsFound() throws Exception {
    AtomicInteger asked = new AtomicInteger();
    entities
        .masters()
        .setLookUp(
            (group, members) -> {
              if (asked.incrementAndGet() == 3) {
                entities.masters().onMasterAnnounced(group, SELF, 1);
              }
            });

    CompletionStage<Result<Long>> answer = ask(LIMIT);

    VolumeCommand command = volumes.receiveMessage(LIMIT).message();
    ((VolumeCommand.GetPosition) command).replyTo().tell(Result.ok(7L));
    assertThat(answer.toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS))
        .isEqualTo(Result.ok(7L));
  }

  @Test
  void aMessageWaitsForTheLookUpThatItStarts() {
    entities
        .masters()
        .setLookUp((group, members) -> entities.masters().onMasterAnnounced(group, SELF, 1));
    VolumeCommand command = new VolumeCommand.GetPosition(kit.system().ignoreRef());

    entities.tell(PARTITION, command);

    assertThat(volumes.receiveMessage(LIMIT).message()).isEqualTo(command);
  }

  @Test
  void askFailsAtItsTimeout() {
    CompletionStage<Result<Long>> answer = ask(Duration.ofMillis(100));

    assertThatThrownBy(() -> answer.toCompletableFuture().get(LIMIT.toSeconds(), TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(FsException.class);
  }
}
