package io.troupe.gateway.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.errors.Result;
import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.session.PartitionServerIncarnation;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.fs.SimTimer;
import io.troupe.gateway.rpc.ClusterRpcClient;
import io.troupe.gateway.rpc.StubClusterRpcClient;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;

final class MrcIncarnationCacheTest {
  private static final PartitionId PARTITION = new PartitionId(new VolumeId(new UUID(0, 1)), 0);

  private final Queue<CompletableFuture<Result<PartitionServerIncarnation>>> asked =
      new ArrayDeque<>();

  private final ClusterRpcClient cluster =
      new StubClusterRpcClient() {
        @Override
        @SuppressWarnings("unchecked") // only GetIncarnation is sent
        public <T> CompletionStage<Result<T>> askVolume(
            PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
          CompletableFuture<Result<PartitionServerIncarnation>> answer = new CompletableFuture<>();
          asked.add(answer);
          return answer.thenApply(result -> (Result<T>) result);
        }
      };
  private final MrcIncarnationCache serving = new MrcIncarnationCache(new SimTimer(1));

  private static Result<PartitionServerIncarnation> incarnation(long number) {
    return Result.ok(new PartitionServerIncarnation(new MasterEpoch(1), number, 0));
  }

  @Test
  void queryReturnsTheReplyingIncarnationDespiteANewerOne() {
    var first = serving.query(cluster, PARTITION).toCompletableFuture();
    var second = serving.query(cluster, PARTITION).toCompletableFuture();

    asked.remove().complete(incarnation(1));
    asked.remove().complete(incarnation(2));

    assertThat(first.join().orThrow().entry().incarnation()).isEqualTo(1);
    assertThat(second.join().orThrow().entry().incarnation()).isEqualTo(2);
    assertThat(serving.last(PARTITION).orElseThrow().incarnation()).isEqualTo(2);
  }
}
