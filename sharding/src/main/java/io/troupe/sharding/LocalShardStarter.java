package io.troupe.sharding;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$BeginHandOff;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$HandOff;
import org.apache.pekko.cluster.sharding.ShardCoordinator$Internal$HostShard;

/**
 * Starts this node's shard if Pekko's coordinator does not, because the coordinator's node has
 * failed or is behind a broken link. That is safe, since {@link PinnedShardAllocation} allows no
 * other place. Pekko has no public API for it, so this class sends the coordinator's own messages.
 */
final class LocalShardStarter {
  /** A working coordinator needs about a second, also in a cluster that has just formed. */
  private static final Duration COORDINATOR_TIMEOUT = Duration.ofSeconds(5);

  private LocalShardStarter() {}

  static void startUnlessPlaced(
      ActorSystem<?> system, ActorRef<Object> region, String shard, BooleanSupplier isPlaced) {
    CoordinatedShutdown shutdown = CoordinatedShutdown.get(system);
    system
        .scheduler()
        .scheduleOnce(
            COORDINATOR_TIMEOUT,
            () -> {
              if (!isPlaced.getAsBoolean() && shutdown.getShutdownReason().isEmpty()) {
                region.tell(new ShardCoordinator$Internal$HostShard(shard));
                shutdown.addTask(
                    CoordinatedShutdown.PhaseClusterShardingShutdownRegion(),
                    "stop local shard",
                    () -> stop(region, shard));
              }
            },
            system.executionContext());
  }

  /**
   * The coordinator stops only the shards that it has placed. The region awaits the entities' end.
   */
  private static CompletionStage<Done> stop(ActorRef<Object> region, String shard) {
    region.tell(new ShardCoordinator$Internal$BeginHandOff(shard));
    region.tell(new ShardCoordinator$Internal$HandOff(shard));
    return CompletableFuture.completedFuture(Done.done());
  }
}
