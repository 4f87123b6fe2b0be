package io.troupe.gateway.rpc;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.FsException;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Sends requests directly to the entities, for a client inside a cluster node.
 *
 * @param attemptTimeout the timeout of a request to a Volume
 * @param timeout the timeout for other entities
 * @param slowTimeout the timeout of slow requests, such as creating and removing volumes
 */
public record InNodeRpcClient(
    Entities entities,
    ClusterViewCache dirViewCache,
    Duration attemptTimeout,
    Duration timeout,
    Duration slowTimeout)
    implements ClusterRpcClient {
  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    Optional<CompletionStage<Result<T>>> refusal = refusal(partition);
    if (refusal.isPresent()) {
      return refusal.get();
    }
    // The look-up of the master, the request, its commit and its recalls may each cross the link.
    Duration limit = distanceTo(partition).extend(attemptTimeout, 4);
    return mapFailures(
        () -> entities.ask(partition, command, limit), Errno.EAGAIN, "volume " + partition);
  }

  @Override
  public <T> CompletionStage<Result<T>> askMember(
      NodeId node,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand.OfMember> command) {
    Optional<String> reason = whyOffline(node, "MRC");
    if (reason.isPresent()) {
      return ClusterRpcClient.unreachable(Errno.EAGAIN, reason.get());
    }
    Duration limit = distanceTo(partition).extend(attemptTimeout, 2);
    return mapFailures(
        () -> entities.ask(node, partition, command::apply, limit), Errno.EAGAIN, "MRC " + node);
  }

  @Override
  public <T> CompletionStage<Result<T>> askFile(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
    Optional<CompletionStage<Result<T>>> refusal = refusal(file.partition());
    if (refusal.isPresent()) {
      return refusal.get();
    }
    return mapFailures(() -> entities.ask(file, command, timeout), Errno.EAGAIN, "file " + file);
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
    return askReplica(osd, file, command, timeout);
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId osd,
      FileId file,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Duration limit) {
    Optional<String> reason = osd.isSet() ? Optional.empty() : whyOffline(osd.node(), "OSD");
    if (reason.isPresent()) {
      return ClusterRpcClient.unreachable(Errno.ETIMEDOUT, reason.get());
    }
    return mapFailures(
        () -> entities.ask(osd, file, command, limit), Errno.ETIMEDOUT, "OSD " + osd);
  }

  @Override
  public <T> CompletionStage<Result<T>> askDirectory(
      Function<ActorRef<Result<T>>, DirServiceCommand> command) {
    return mapFailures(() -> entities.ask(command, slowTimeout), Errno.EIO, "the DIR");
  }

  private static <T> CompletionStage<Result<T>> mapFailures(
      Supplier<CompletionStage<Result<T>>> ask, Errno noReplyErrno, String target) {
    CompletionStage<Result<T>> answer;
    try {
      answer = ask.get();
    } catch (RuntimeException e) {
      return ClusterRpcClient.unreachable(noReplyErrno, "the request failed in the client: " + e);
    }
    return answer.exceptionally(
        e ->
            e instanceof FsException f
                ? Result.failed(noReplyErrno, f.detail())
                : Result.failed(noReplyErrno, target + " did not answer in time"));
  }

  @Override
  public Optional<NodeId> nodeOf(OsdId osd) {
    return entities.nodeOf(osd);
  }

  @Override
  public ClusterView view() {
    return dirViewCache.view();
  }

  @Override
  public SiteTopology topology() {
    return dirViewCache.topology();
  }

  @Override
  public CompletionStage<ClusterView> refresh() {
    return dirViewCache.refresh();
  }
}
