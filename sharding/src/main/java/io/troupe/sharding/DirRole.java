package io.troupe.sharding;

import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.errors.Done;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.sharding.directory.DirEntity;
import io.troupe.sharding.directory.DirReplicaCount;
import io.troupe.sharding.directory.DirReplicationGroup;
import io.troupe.sharding.directory.DirSettings;
import io.troupe.sharding.directory.DuplicateDirGuard;
import io.troupe.sharding.group.ReplicationGroupHost;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;

/** The node role {@code dir}: hosts the DIR entity, either alone or as one replica of the DIR. */
public final class DirRole {
  /**
   * The start signal is repeated after this delay. The first may reach the previous epoch's entity,
   * which then stops and loses messages meanwhile.
   */
  private static final Duration BEGIN_RETRY_DELAY = Duration.ofSeconds(1);

  private final ActorSystem<?> system;
  private final DirReplicationGroup group;
  private final AtomicReference<@Nullable Entities> entities = new AtomicReference<>();

  /** Creates the role before any entity is hosted. */
  public DirRole(ActorSystem<?> system) {
    this.system = system;
    this.group = new DirReplicationGroup(system, DirReplicaCount.of(system.settings().config()));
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
  public Hosting<DirectoryCommand> hosting(NodeId self) {
    DuplicateDirGuard.check(system, self);
    return new Hosting<>(
        EntityTypes.DIRECTORY,
        context -> {
          BiConsumer<PartitionId, VolumeCommand> volumes =
              (partition, command) -> {
                Entities e = entities.get();
                if (e != null) {
                  e.tell(partition, command);
                }
              };
          DirSettings limits = DirSettings.of(system.settings().config().getConfig("troupe"));
          return DirEntity.create(volumes, limits, group::current, Clock.systemUTC());
        },
        new DirEntity.Stop(),
        1,
        "");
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
    NodeId self = DirViewCache.get(system).self();
    Runnable begin = () -> all.tell(self, new DirEntity.Begin());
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
