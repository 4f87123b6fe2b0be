package io.troupe.gateway.fs;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.metrics.Load;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.io.ProcessIdentity;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.nio.file.Path;
import java.util.concurrent.CompletionStage;

/**
 * Counts a client's calls, and reports them for {@code troupe top}. Servers could not count them by
 * client, because data requests do not name one. Confined to the gateway actor.
 */
final class ClientActivityReporter {
  private long operations;
  private long readBytes;
  private long writtenBytes;
  private volatile String label = ProcessIdentity.LABEL;

  /** Thread-safe. */
  void mountedAt(Path directory) {
    label = ProcessIdentity.LABEL + " at " + directory;
  }

  /** Counts a request that has started. */
  void count(GatewayRequest<?> request, CompletionStage<?> reply) {
    switch (request) {
      case GatewayRequest.Control<?> _, GatewayRequest.Fetch _ -> {
        return; // the requests that a fetch makes are counted instead
      }
      case GatewayRequest.Read _, GatewayRequest.ReadStream _ -> {
        var unused = reply.thenAccept(this::countRead);
      }
      case GatewayRequest.Write w -> writtenBytes += w.source().byteSize();
      case GatewayRequest.Append a -> writtenBytes += a.source().byteSize();
      default -> {}
    }
    operations++;
  }

  private void countRead(Object result) {
    if (result instanceof Result.Ok<?>(Integer bytes)) {
      readBytes += bytes;
    }
  }

  /** Sends what was counted since the last call, if anything. A lost report is not repeated. */
  void report(ClusterRpcClient cluster, VolumeId volume, long client) {
    Load load = new Load(operations, 0, readBytes, writtenBytes);
    operations = 0;
    readBytes = 0;
    writtenBytes = 0;
    if (load.operations() > 0 && ClusterFeature.USAGE_REPORTS.isEnabled(cluster.view())) {
      var unused =
          cluster.<Done>askVolume(
              new PartitionId(volume, 0),
              r -> new VolumeCommand.ReportActivity(client, label, load, r));
    }
  }
}
