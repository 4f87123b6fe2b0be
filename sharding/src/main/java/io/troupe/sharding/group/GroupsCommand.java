package io.troupe.sharding.group;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.serialization.KryoSerializable;
import io.troupe.lsm.group.GroupId;
import io.troupe.lsm.group.GroupMessage;
import io.troupe.lsm.group.GroupRanges;
import io.troupe.lsm.replicated.MemberId;
import io.troupe.sharding.link.Invitation;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A message to the actor that hosts a node's groups. */
sealed interface GroupsCommand {
  /** A message between two members. */
  record Envelope(GroupId group, MemberId from, MemberId to, GroupMessage message)
      implements GroupsCommand, KryoSerializable {}

  /**
   * A learner's announcement.
   *
   * @param view the number of the newest membership in its log
   * @param percent the progress of its snapshot
   */
  record Waits(GroupId group, MemberId member, int view, int percent)
      implements GroupsCommand, KryoSerializable {}

  /** A master look-up. Only the serving member replies. */
  record WhoServes(GroupId group, NodeId from) implements GroupsCommand, KryoSerializable {}

  /** Announces that a node serves the group in the given log epoch. */
  record Serves(GroupId group, NodeId node, long epoch)
      implements GroupsCommand, KryoSerializable {}

  /**
   * Requests an invitation to a direct link.
   *
   * @param reconnect whether the receiver should also drop its own link to the sender, because
   *     nothing arrives on it
   */
  record AskLink(NodeId from, boolean reconnect) implements GroupsCommand, KryoSerializable {}

  record Invites(NodeId by, String host, Invitation to)
      implements GroupsCommand, KryoSerializable {}

  /** Asks the given members which of them serves. Never leaves the node. */
  record LookUpMaster(GroupId group, List<NodeId> members) implements GroupsCommand {
    public LookUpMaster {
      members = List.copyOf(members);
    }
  }

  /** This node's member serves now. Never leaves the node. */
  record AnnounceMaster(GroupId group, long epoch) implements GroupsCommand {}

  /** Starts this node's member. Never leaves the node. */
  record Join(
      ReplicationGroupSpec spec,
      Runnable onServing,
      CompletableFuture<ReplicationGroupHandle> joined)
      implements GroupsCommand {}

  /** Stops this node's member and deletes its data, if it may leave. Never leaves the node. */
  record Leave(GroupId group, GroupRanges ranges, int view, CompletableFuture<Boolean> left)
      implements GroupsCommand {}

  /** This node's member has left. Never leaves the node. */
  record MemberStopped(GroupId group) implements GroupsCommand {}
}
