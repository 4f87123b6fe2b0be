package io.troupe.gateway.ports;

import io.troupe.actors.access.Grant;
import io.troupe.actors.directory.DirectoryCommand;
import io.troupe.actors.directory.DirectoryView;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.VolumeRecord;
import io.troupe.actors.errors.Errno;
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
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Asks entities, once. Answers always come, at the latest after a timeout, as values: no method
 * throws. Where nobody answered, or the owner is known to be offline, that is EAGAIN of Volumes and
 * Files, ETIMEDOUT of Replicas, for those who ask again, and EIO of the DIR.
 */
public interface ClusterPort {
  <T> CompletionStage<Result<T>> askVolume(
      PartitionId partition, Function<ActorRef<Result<T>>, VolumeCommand> command);

  /** Asks that node about a partition that it keeps, whether or not it is the master. */
  <T> CompletionStage<Result<T>> askMember(
      NodeId node,
      PartitionId partition,
      Function<ActorRef<Result<T>>, VolumeCommand.OfMember> command);

  <T> CompletionStage<Result<T>> askFile(
      FileId file, Function<ActorRef<Result<T>>, FileCommand> command);

  <T> CompletionStage<Result<T>> askReplica(
      OsdId osd, FileId file, Function<ActorRef<Result<T>>, ReplicaCommand> command);

  /** For what may take longer than answers do as a rule: waits for it as long as told. */
  default <T> CompletionStage<Result<T>> askReplica(
      OsdId osd,
      FileId file,
      Function<ActorRef<Result<T>>, ReplicaCommand> command,
      Duration limit) {
    return askReplica(osd, file, command);
  }

  <T> CompletionStage<Result<T>> askDirectory(
      Function<ActorRef<Result<T>>, DirectoryCommand> command);

  /**
   * Which node has the content of an OSD; of a set of them, which serves it, as far as is known.
   */
  default Optional<NodeId> nodeOf(OsdId osd) {
    return osd.isSet() ? Optional.empty() : Optional.of(osd.node());
  }

  /** Those of which one may serve the content of an OSD, as far as is known, likely ones first. */
  default List<NodeId> nodesOf(OsdId osd) {
    return nodeOf(osd).stream().toList();
  }

  /** That node did not serve the content of an OSD: perhaps another one does. */
  default void refused(OsdId osd, NodeId by) {}

  /**
   * What a node of a set has come to, when it was asked for its content.
   *
   * @param refused it has answered that it does not serve it
   */
  default void asked(OsdId osd, NodeId node, boolean refused) {}

  /** What the key of this client allows, where it is a guest. */
  default Optional<Grant> grant() {
    return Optional.empty();
  }

  /** Whether MRCs and OSDs look at each file that this client uses. */
  default boolean isLimited() {
    return grant().filter(Grant::isLimited).isPresent();
  }

  /** Of a guest: see {@link io.troupe.gateway.relay.RelayCommand.Use}. */
  default CompletionStage<Result<byte[]>> askGate(FileId file, OptionalInt uid, int rights) {
    return unreachable(Errno.EOPNOTSUPP, "this client is no guest");
  }

  /** Whether the directory says that the volume has that. */
  default boolean has(VolumeId volume, VolumeFeature feature) {
    return view().volume(volume).filter(v -> v.policy().features().contains(feature)).isPresent();
  }

  /** The newest view of the DIR that this process has. */
  DirectoryView view();

  CompletionStage<DirectoryView> refresh();

  /**
   * The answer to a request to a partition of a volume where it is known that nobody would give
   * one. Of a volume that was removed it is final: who waited for an MRC would wait in vain, and a
   * mount could not be unmounted.
   */
  default <T> Optional<CompletionStage<Result<T>>> refusal(PartitionId partition) {
    DirectoryView view = view();
    Optional<PartitionRecord> record =
        view.volume(partition.volume())
            .filter(v -> v.state() != VolumeRecord.State.REMOVING)
            .flatMap(v -> v.partition(partition.number()));
    if (record.isEmpty()) {
      return view.equals(DirectoryView.EMPTY)
          ? Optional.empty()
          : Optional.of(unreachable(Errno.ESTALE, "the volume was removed"));
    }
    return whyUnreachable(record.get().keepers()).map(why -> unreachable(Errno.EAGAIN, why));
  }

  /** Why none of those who keep a partition would answer now, if that is known. */
  private Optional<String> whyUnreachable(List<NodeId> keepers) {
    Optional<String> why = Optional.empty();
    for (NodeId keeper : keepers) {
      why = whyOffline(keeper, "MRC");
      if (why.isEmpty()) {
        return why;
      }
    }
    return why;
  }

  /** Why a request to a node would not be answered now, if that is known. */
  default Optional<String> whyOffline(NodeId node, String role) {
    return view()
        .service(node)
        .filter(s -> !s.online())
        .map(s -> role + " " + node + " at " + s.record().address() + " is offline");
  }

  static <T> CompletionStage<Result<T>> unreachable(Errno errno, String why) {
    return CompletableFuture.completedFuture(Result.failed(errno, why));
  }
}
