package io.troupe.gateway.relay;

import com.typesafe.config.Config;
import io.troupe.actors.access.PermissionBits;
import io.troupe.actors.directory.DirServiceCommand;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.metrics.NodeActivity;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.schema.KryoSerializable;
import io.troupe.actors.volume.VolumeCommand;
import java.util.List;
import java.util.OptionalInt;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The envelope of a client request. The reply goes directly to the {@code replyTo} of the inner
 * command.
 */
public sealed interface ClientRequestEnvelope extends KryoSerializable {
  /** The name under {@code /system} of the actor that receives envelopes on each node. */
  String RECEIVER = "gateway";

  /** Returns the maximum size of a request or reply. */
  static int maxBytes(Config config) {
    return config.getBytes("pekko.remote.artery.advanced.maximum-frame-size").intValue();
  }

  /** To a Volume entity. */
  record ToVolume(PartitionId partition, VolumeCommand command) implements ClientRequestEnvelope {}

  /** To a node's Volume entity, whether or not it is the master's. */
  record ToMember(NodeId node, PartitionId partition, VolumeCommand.OfMember command)
      implements ClientRequestEnvelope {}

  /** To a File entity. */
  record ToFile(FileId file, FileCommand command) implements ClientRequestEnvelope {}

  /** To a Replica entity. */
  record ToReplica(OsdId osd, FileId file, ReplicaCommand command)
      implements ClientRequestEnvelope {}

  /** To the DIR. */
  record ToDirectory(DirServiceCommand command) implements ClientRequestEnvelope {}

  /**
   * To the node that receives it. Needs {@link
   * io.troupe.actors.directory.ClusterFeature#USAGE_REPORTS}.
   */
  record GetActivity(ActorRef<Result<NodeActivity>> replyTo) implements ClientRequestEnvelope {}

  /** A request that the node's gate handles itself. */
  sealed interface ToGate extends ClientRequestEnvelope {}

  /**
   * Requests permission to open a file or directory, and for a file a capability for its data.
   *
   * @param uid the client-side user id; empty for any of the key's users
   * @param rights a mask of {@link PermissionBits}
   * @param snapshot the snapshot that has the file; 0 for the live file
   */
  record Use(
      FileId file,
      OptionalInt uid,
      int rights,
      ActorRef<Result<byte[]>> replyTo,
      @AddedInLaterRelease int snapshot)
      implements ToGate {}

  /**
   * The session heartbeat, sent every second with the names of the client's live and ended
   * sessions. The reply lists the live ones that this node has expired.
   *
   * @param areDurable whether the sessions outlive their proxies, which the node then recreates
   *     instead
   */
  record Stay(
      List<String> sessions,
      List<String> ended,
      ActorRef<Result<List<String>>> replyTo,
      @AddedInLaterRelease boolean areDurable)
      implements ToGate {
    public Stay {
      sessions = List.copyOf(sessions);
      ended = List.copyOf(ended);
    }
  }
}
