package io.troupe.gateway.rpc;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/** A stub that fails the test on any request. Tests override the methods that they expect. */
public class StubClusterRpcClient implements ClusterRpcClient {
  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    throw new AssertionError("a Volume is asked");
  }

  @Override
  public <T> CompletionStage<Result<T>> askMember(
      NodeId node,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand.OfMember> command) {
    throw new AssertionError("a node is asked about a partition");
  }

  @Override
  public <T> CompletionStage<Result<T>> askFile(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
    throw new AssertionError("a File is asked");
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
    throw new AssertionError("a Replica is asked");
  }

  @Override
  public <T> CompletionStage<Result<T>> askDirectory(
      Function<ActorRef<Result<T>>, DirServiceCommand> command) {
    throw new AssertionError("the DIR is asked");
  }

  @Override
  public ClusterView view() {
    return ClusterView.EMPTY;
  }

  @Override
  public CompletionStage<ClusterView> refresh() {
    return CompletableFuture.completedFuture(view());
  }
}
