package io.troupe.gateway.client;

import static io.troupe.actors.ask.AsyncResultCombinators.allOf;
import static io.troupe.actors.ask.AsyncResultCombinators.map;
import static io.troupe.actors.ask.AsyncResultCombinators.ok;
import static io.troupe.actors.ask.AsyncResultCombinators.then;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.session.ClientStatus;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.UpgradeRequired;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/** Sends the administrative requests about a volume's clients, with retries. Thread-safe. */
record SessionRpcClient(ClusterRpcClient cluster, Timer timer) {
  /** Outlasts the election of a master. */
  private static final Duration TIMEOUT = Duration.ofSeconds(15);

  CompletionStage<Result<List<ClientStatus>>> list(VolumeRecord volume, boolean asksForLocks) {
    Map<String, ClientStatus> found = new ConcurrentSkipListMap<>();
    return map(
        allOf(
            volume.partitionIds().stream().map(p -> collect(p, "", asksForLocks, found)).toList()),
        done -> List.copyOf(found.values()));
  }

  private CompletionStage<Result<Done>> collect(
      PartitionId partition,
      String afterId,
      boolean asksForLocks,
      Map<String, ClientStatus> found) {
    return then(
        this.<List<ClientStatus>>ask(
            partition, r -> new VolumeCommand.ListClients(afterId, asksForLocks, r)),
        page -> {
          page.forEach(client -> found.merge(client.id(), client, ClientStatus::plus));
          return page.isEmpty()
              ? ok(Done.DONE)
              : collect(partition, page.getLast().id(), asksForLocks, found);
        });
  }

  CompletionStage<Result<Done>> evict(VolumeRecord volume, String id) {
    return allOf(
        volume.partitionIds().stream()
            .map(p -> this.<Done>ask(p, r -> new VolumeCommand.EvictClient(id, r)))
            .toList());
  }

  private <T> CompletionStage<Result<T>> ask(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return !ClusterFeature.SAFE_WRITE_BACK.isEnabled(cluster.view())
        ? UpgradeRequired.refusal()
        : new RetryExecutor(timer, TIMEOUT)
            .whileUnanswered(() -> cluster.askVolume(partition, command));
  }
}
