package io.troupe.gateway.rpc;

import io.troupe.actors.access.ClientKeyPermissions;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.directory.NetworkDistance;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.RegisteredVolume;
import io.troupe.actors.directory.SiteTopology;
import io.troupe.actors.directory.UnlistedPartition;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.metrics.NodeActivity;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.gateway.actor.GatewayMailbox;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Sends requests to the cluster's entities, without retries. Every request completes with a value,
 * at the latest after a timeout, and no method throws. If there is no reply or the target is known
 * to be offline, the result is EAGAIN for Volumes and Files and ETIMEDOUT for Replicas, which
 * callers retry, and EIO for the DIR.
 */
public interface ClusterRpcClient {
  <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command);

  /** Sends a request to a specific member of a partition, whether or not it is the master. */
  <T> CompletionStage<Result<T>> askMember(
      NodeId node,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand.OfMember> command);

  <T> CompletionStage<Result<T>> askFile(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command);

  <T> CompletionStage<Result<T>> askReplica(
      OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command);

  /** Sends a potentially slow request, with an explicit timeout. */
  default <T> CompletionStage<Result<T>> askReplica(
      OsdId osd,
      FileId file,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Duration limit) {
    return askReplica(osd, file, command);
  }

  <T> CompletionStage<Result<T>> askDirectory(
      Function<ActorRef<Result<T>>, DirServiceCommand> command);

  /** Asks a node what its clients are doing. */
  default CompletionStage<Result<NodeActivity>> askActivity(NodeId node) {
    return unreachable(Errno.EOPNOTSUPP, "a client inside a node cannot ask for activity");
  }

  /** Returns the node of an OSD, or the presumed master of a replica set. */
  default Optional<NodeId> nodeOf(OsdId osd) {
    return osd.isSet() ? Optional.empty() : Optional.of(osd.node());
  }

  /** Returns the nodes that may serve an OSD or replica set, the most likely first. */
  default List<NodeId> nodesOf(OsdId osd) {
    return nodeOf(osd).stream().toList();
  }

  /** Reports that a node did not serve the OSD or replica set, so that another is tried next. */
  default void refused(OsdId osd, NodeId refusingNode) {}

  /**
   * Records the outcome of a data request to a member of a replica set.
   *
   * @param refused whether the member replied that it does not serve the set
   */
  default void asked(OsdId osd, NodeId node, boolean refused) {}

  /** Returns the grant of this client's key, if the client is untrusted. */
  default Optional<ClientKeyPermissions> grant() {
    return Optional.empty();
  }

  /** Whether the key is restricted, so that MRCs and OSDs authorize each file access. */
  default boolean isLimited() {
    return grant().filter(ClientKeyPermissions::isLimited).isPresent();
  }

  /**
   * Requests access to a file for an untrusted client; see {@link
   * io.troupe.gateway.relay.ClientRequestEnvelope.Use}.
   */
  default CompletionStage<Result<byte[]>> askGate(FileId file, OptionalInt uid, int rights) {
    return askGate(file, uid, rights, 0);
  }

  /** Requests access to a file in a snapshot, or to the live file if the number is 0. */
  default CompletionStage<Result<byte[]>> askGate(
      FileId file, OptionalInt uid, int rights, int snapshot) {
    return unreachable(Errno.EOPNOTSUPP, "a trusted client needs no capability");
  }

  /** Whether the volume has that feature, according to the cached view of the DIR. */
  default boolean has(VolumeId volume, VolumeFeature feature) {
    return view().volume(volume).filter(v -> v.policy().features().contains(feature)).isPresent();
  }

  /** The newest view of the DIR that this process has. */
  ClusterView view();

  /** This client's site, the sites of the nodes, and the round trips between them. */
  default SiteTopology topology() {
    return SiteTopology.NONE;
  }

  /** The distance to the farthest member of a partition, or of the log of a replica set. */
  default NetworkDistance distanceTo(PartitionId partition) {
    SiteTopology topology = topology();
    return topology.distances().pairs().isEmpty()
        ? NetworkDistance.LOCAL
        : NetworkDistance.toFarthest(
            topology, view().partition(partition).map(PartitionRecord::keepers).orElse(List.of()));
  }

  /** The distance between the two farthest sites, which is known before this client's own site. */
  default NetworkDistance longestDistance() {
    return new NetworkDistance(topology().distances().longest());
  }

  CompletionStage<ClusterView> refresh();

  /** Returns the mailbox of the actor in which this port's replies complete. */
  default GatewayMailbox mailbox() {
    return GatewayMailbox.NONE;
  }

  /**
   * Returns a failure if the partition is known to be unreachable. For a removed volume the error
   * is permanent, because retries would be futile and would block an unmount.
   */
  default <T> Optional<CompletionStage<Result<T>>> refusal(PartitionId partition) {
    ClusterView view = view();
    Optional<RegisteredVolume> volume =
        view.volume(partition.volume()).filter(v -> v.state() != VolumeRecord.State.REMOVING);
    if (volume.isEmpty()) {
      return view.equals(ClusterView.EMPTY)
          ? Optional.empty()
          : Optional.of(unreachable(Errno.ESTALE, "the volume was removed"));
    }
    Optional<PartitionRecord> record = volume.get().partition(partition.number());
    if (record.isEmpty()) {
      return Optional.of(UnlistedPartition.refusal(partition, refresh(), Errno.ESTALE));
    }
    return unreachableReason(record.get().keepers())
        .map(reason -> unreachable(Errno.EAGAIN, reason));
  }

  /** Returns a reason if all members of a partition are known to be offline. */
  private Optional<String> unreachableReason(List<NodeId> members) {
    Optional<String> reason = Optional.empty();
    for (NodeId member : members) {
      reason = whyOffline(member, "MRC");
      if (reason.isEmpty()) {
        return reason;
      }
    }
    return reason;
  }

  /** Returns an error detail if the node is known to be offline. */
  default Optional<String> whyOffline(NodeId node, String role) {
    return view()
        .service(node)
        .filter(s -> !s.online())
        .map(s -> role + " " + node + " at " + s.record().address() + " is offline");
  }

  static <T> CompletionStage<Result<T>> unreachable(Errno errno, String reason) {
    return CompletableFuture.completedFuture(Result.failed(errno, reason));
  }
}
