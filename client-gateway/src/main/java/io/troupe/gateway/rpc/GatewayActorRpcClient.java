package io.troupe.gateway.rpc;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.actor.GatewayMailbox;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Delivers the cluster's replies to a gateway actor. The function that builds a command must not
 * use the actor's state: a client inside a node calls it on another thread if it has to wait for a
 * master.
 */
public record GatewayActorRpcClient(ClusterRpcClient delegate, GatewayMailbox mailbox)
    implements ClusterRpcClient {
  @Override
  public <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command) {
    return mailbox.pipeIn(delegate.askVolume(partition, command));
  }

  @Override
  public <T> CompletionStage<Result<T>> askMember(
      NodeId node,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand.OfMember> command) {
    return mailbox.pipeIn(delegate.askMember(node, partition, command));
  }

  @Override
  public <T> CompletionStage<Result<T>> askFile(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command) {
    return mailbox.pipeIn(delegate.askFile(file, command));
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command) {
    return mailbox.pipeIn(delegate.askReplica(osd.store(), file.inPart(osd.part()), command));
  }

  @Override
  public <T> CompletionStage<Result<T>> askReplica(
      OsdId osd,
      FileId file,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Duration limit) {
    return mailbox.pipeIn(
        delegate.askReplica(osd.store(), file.inPart(osd.part()), command, limit));
  }

  @Override
  public <T> CompletionStage<Result<T>> askDirectory(
      Function<ActorRef<Result<T>>, DirServiceCommand> command) {
    return mailbox.pipeIn(delegate.askDirectory(command));
  }

  @Override
  public Optional<NodeId> nodeOf(OsdId osd) {
    return delegate.nodeOf(osd.store());
  }

  @Override
  public List<NodeId> nodesOf(OsdId osd) {
    return delegate.nodesOf(osd.store());
  }

  @Override
  public void refused(OsdId osd, NodeId refusingNode) {
    delegate.refused(osd.store(), refusingNode);
  }

  @Override
  public void asked(OsdId osd, NodeId node, boolean refused) {
    delegate.asked(osd.store(), node, refused);
  }

  @Override
  public Optional<ClientKeyPermissions> grant() {
    return delegate.grant();
  }

  @Override
  public boolean isLimited() {
    return delegate.isLimited();
  }

  @Override
  public CompletionStage<Result<byte[]>> askGate(
      FileId file, OptionalInt uid, int rights, int snapshot) {
    return mailbox.pipeIn(delegate.askGate(file, uid, rights, snapshot));
  }

  @Override
  public boolean has(VolumeId volume, VolumeFeature feature) {
    return delegate.has(volume, feature);
  }

  @Override
  public ClusterView view() {
    return delegate.view();
  }

  @Override
  public SiteTopology topology() {
    return delegate.topology();
  }

  @Override
  public CompletionStage<ClusterView> refresh() {
    return mailbox.pipeIn(delegate.refresh());
  }
}
