package io.troupe.sharding.directory;

import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.errors.Done;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.DirServiceReplicaCount;
import io.troupe.sharding.Entities;
import io.troupe.sharding.HostedEntitySpec;
import io.troupe.sharding.ShardedEntityTypes;
import io.troupe.sharding.group.ReplicationGroupHost;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.jspecify.annotations.Nullable;

/** The node role {@code dir}: hosts the DIR entity, either alone or as one replica of the DIR. */
public final class DirServiceRole {
  /**
   * The start signal is repeated after this delay. The first may reach the previous epoch's entity,
   * which then stops and loses messages meanwhile.
   */
  private static final Duration BEGIN_RETRY_DELAY = Duration.ofSeconds(1);

  private final ActorSystem<?> system;
  private final DirServiceReplicationGroup group;
  private final AtomicReference<@Nullable Entities> entities = new AtomicReference<>();

  /** Creates the role before any entity is hosted. */
  public DirServiceRole(ActorSystem<?> system) {
    this.system = system;
    this.group =
        new DirServiceReplicationGroup(
            system, DirServiceReplicaCount.of(system.settings().config()));
  }

  /** Whether the DIR is replicated across several nodes. */
  public boolean isReplicated() {
    return !group.current().isSole();
  }

  /**
   * The entity type to host. Call {@link #started} once the entities are reachable.
   *
   * @throws IllegalStateException if this node cannot hold the cluster's DIR
   */
  public HostedEntitySpec<DirServiceCommand> hosting(NodeId self) {
    DuplicateDirServiceGuard.check(system, self);
    BiConsumer<PartitionId, VolumeCommand> volumes =
        (partition, command) -> {
          Entities e = entities.get();
          if (e != null) {
            e.tell(partition, command);
          }
        };
    DirServiceSettings limits =
        DirServiceSettings.of(system.settings().config().getConfig("troupe"));
    Behavior<DirServiceCommand> entity =
        DirServiceEntity.create(volumes, limits, group::current, Clock.systemUTC());
    return new HostedEntitySpec<>(
        ShardedEntityTypes.DIRECTORY, _ -> entity, new DirServiceEntity.Stop(), 1, "");
  }

  /** Lets the DIR entity send messages to other entities. */
  public void started(Entities all) {
    entities.set(all);
  }

  /**
   * Participates in the DIR's group while this node is a member.
   *
   * @return completes once the node participates, which at bootstrap needs all members, or knows
   *     that the DIR is on other nodes; fails with an {@link IllegalStateException} if this node
   *     cannot be a member
   */
  public CompletionStage<Done> participate(
      Entities all, ReplicationGroupHost replicationGroupHost) {
    NodeId self = ClusterViewCache.get(system).self();
    Runnable begin = () -> all.tell(self, new DirServiceEntity.Begin());
    return group
        .participate(
            self,
            replicationGroupHost,
            () -> {
              begin.run();
              system.scheduler().scheduleOnce(BEGIN_RETRY_DELAY, begin, system.executionContext());
            })
        .thenApply(
            part -> {
              // Allocate the shard now, while the shard coordinator is available. It never moves
              // afterwards.
              begin.run();
              return part;
            });
  }
}
