package io.troupe.sharding.group;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.schema.KryoSerializable;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.group.ReplicationGroupId;
import io.troupe.lsm.group.ReplicationGroupMessage;
import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.sharding.link.PeerLinkCredentials;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A message to the actor that hosts a node's groups. */
sealed interface ReplicationGroupHostMessage {
  /**
   * A message between two members.
   *
   * @param replicatedToAll the index up to which the sender knows all members to have the log
   */
  record Envelope(
      ReplicationGroupId group,
      GroupMemberId from,
      GroupMemberId to,
      ReplicationGroupMessage message,
      @AddedInLaterRelease long replicatedToAll)
      implements ReplicationGroupHostMessage, KryoSerializable {}

  /**
   * A learner's announcement.
   *
   * @param view the number of the newest membership in its log
   * @param percent the progress of its snapshot
   */
  record Waits(ReplicationGroupId group, GroupMemberId member, int view, int percent)
      implements ReplicationGroupHostMessage, KryoSerializable {}

  /** A master look-up. Only the serving member replies. */
  record WhoServes(ReplicationGroupId group, NodeId from)
      implements ReplicationGroupHostMessage, KryoSerializable {}

  /** Announces that a node serves the group in the given log epoch. */
  record Serves(ReplicationGroupId group, NodeId node, long epoch)
      implements ReplicationGroupHostMessage, KryoSerializable {}

  /**
   * Requests an invitation to a direct link.
   *
   * @param reconnect whether the receiver should also drop its own link to the sender, because
   *     nothing arrives on it
   */
  record AskLink(NodeId from, boolean reconnect)
      implements ReplicationGroupHostMessage, KryoSerializable {}

  record Invites(NodeId by, String host, PeerLinkCredentials to)
      implements ReplicationGroupHostMessage, KryoSerializable {}

  /** Asks the given members which of them serves. Never leaves the node. */
  record LookUpMaster(ReplicationGroupId group, List<NodeId> members)
      implements ReplicationGroupHostMessage {
    public LookUpMaster {
      members = List.copyOf(members);
    }
  }

  /** This node's member serves now. Never leaves the node. */
  record AnnounceMaster(ReplicationGroupId group, long epoch)
      implements ReplicationGroupHostMessage {}

  /** Starts this node's member. Never leaves the node. */
  record Join(
      ReplicationGroupSpec spec,
      Runnable onServing,
      CompletableFuture<ReplicationGroupHandle> joined)
      implements ReplicationGroupHostMessage {}

  /** Stops this node's member and deletes its data, if it may leave. Never leaves the node. */
  record Leave(
      ReplicationGroupId group, GroupRanges ranges, int view, CompletableFuture<Boolean> left)
      implements ReplicationGroupHostMessage {}

  /** This node's member has left. Never leaves the node. */
  record MemberStopped(ReplicationGroupId group) implements ReplicationGroupHostMessage {}
}
