package io.troupe.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ProtocolVersions;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.StripingPolicy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.volume.VolumePolicy;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

final class UnlistedPartitionTest {
  private static final VolumeId VOLUME = new VolumeId(new UUID(1, 1));

  private static ClusterView viewWith(int partitions) {
    var volume =
        new RegisteredVolume(
            VOLUME,
            "v",
            new VolumePolicy(new StripingPolicy(4096, 1), 0755, 0, 0),
            Collections.nCopies(
                partitions, PartitionRecord.first(List.of(new NodeId(new UUID(2, 2))))),
            VolumeRecord.State.ACTIVE);
    return new ClusterView(
        ViewVersion.NONE,
        List.of(),
        List.of(volume),
        Optional.empty(),
        ProtocolVersions.NEWEST,
        List.of());
  }

  private static Errno refusalAfter(CompletionStage<ClusterView> refreshed) {
    ClusterRpcClient client =
        new StubClusterRpcClient() {
          @Override
          public ClusterView view() {
            return viewWith(1);
          }

          @Override
          public CompletionStage<ClusterView> refresh() {
            return refreshed;
          }
        };
    Result<?> result =
        client.refusal(new PartitionId(VOLUME, 1)).orElseThrow().toCompletableFuture().join();
    return ((Result.Failed<?>) result).errno();
  }

  @Test
  void aRequestIsRetriedUnlessTheDirDeniesThePartition() {
    assertThat(refusalAfter(CompletableFuture.completedFuture(viewWith(2))))
        .isEqualTo(Errno.EAGAIN);
    assertThat(refusalAfter(CompletableFuture.failedFuture(new TimeoutException())))
        .isEqualTo(Errno.EAGAIN);
    assertThat(refusalAfter(CompletableFuture.completedFuture(viewWith(1))))
        .isEqualTo(Errno.ESTALE);
  }
}
