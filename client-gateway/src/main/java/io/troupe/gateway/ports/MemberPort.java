package io.troupe.gateway.ports;

import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.directory.DirectoryView;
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
import io.troupe.sharding.Entities;
import io.troupe.sharding.Registry;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Sends requests directly to the entities, for a client inside a cluster node.
 *
 * @param attempt the timeout of a request to a Volume
 * @param timeout the timeout for other entities
 * @param slowTimeout the timeout of slow requests, such as creating and removing volumes
 */
public record MemberPort(
    Entities entities, Registry registry, Duration attempt, Duration timeout, Duration slowTimeout)
    implements ClusterPort {
  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    Optional<CompletionStage<Result<T>>> refusal = refusal(partition);
    if (refusal.isPresent()) {
      return refusal.get();
    }
    return answered(
        () -> entities.ask(partition, command, attempt), Errno.EAGAIN, "volume " + partition);
  }

  @Override
  public <T> CompletionStage<Result<T>> askMember(
      NodeId node,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand.OfMember> command) {
    Optional<String> why = whyOffline(node, "MRC");
    if (why.isPresent()) {
      return ClusterPort.unreachable(Errno.EAGAIN, why.get());
    }
    return answered(
        () -> entities.ask(node, partition, command::apply, attempt), Errno.EAGAIN, "MRC " + node);
  }

  @Override
  public <T> CompletionStage<Result<T>> askFile(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
    Optional<CompletionStage<Result<T>>> refusal = refusal(file.partition());
    if (refusal.isPresent()) {
      return refusal.get();
    }
    return answered(() -> entities.ask(file, command, timeout), Errno.EAGAIN, "file " + file);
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
    Optional<String> why = osd.isSet() ? Optional.empty() : whyOffline(osd.node(), "OSD");
    if (why.isPresent()) {
      return ClusterPort.unreachable(Errno.ETIMEDOUT, why.get());
    }
    return answered(() -> entities.ask(osd, file, command, limit), Errno.ETIMEDOUT, "OSD " + osd);
  }

  @Override
  public <T> CompletionStage<Result<T>> askDirectory(
      Function<ActorRef<Result<T>>, DirectoryCommand> command) {
    return answered(() -> entities.ask(command, slowTimeout), Errno.EIO, "the DIR");
  }

  private static <T> CompletionStage<Result<T>> answered(
      Supplier<CompletionStage<Result<T>>> ask, Errno unanswered, String who) {
    CompletionStage<Result<T>> answer;
    try {
      answer = ask.get();
    } catch (RuntimeException e) {
      return ClusterPort.unreachable(unanswered, "the request failed in the client: " + e);
    }
    return answer.exceptionally(
        e ->
            e instanceof FsException f
                ? Result.failed(unanswered, f.detail())
                : Result.failed(unanswered, who + " did not answer in time"));
  }

  @Override
  public Optional<NodeId> nodeOf(OsdId osd) {
    return entities.nodeOf(osd);
  }

  @Override
  public DirectoryView view() {
    return registry.view();
  }

  @Override
  public CompletionStage<DirectoryView> refresh() {
    return registry.refresh();
  }
}
