package io.troupe.sharding.group;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupMemberStorageLifecycle;
import io.troupe.lsm.group.ReplicationGroupMessage;
import io.troupe.lsm.replicated.GroupMemberId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A node-local message to the actor of one group member. */
sealed interface GroupMemberActorMessage {
  record PeerMessage(
      GroupMemberId from, GroupMemberId to, ReplicationGroupMessage message, long replicatedToAll)
      implements GroupMemberActorMessage {}

  record ApplyCommitted() implements GroupMemberActorMessage {}

  /** The known current members and the desired members. */
  record SetDesiredMembers(List<NodeId> members, List<NodeId> wanted)
      implements GroupMemberActorMessage {
    public SetDesiredMembers {
      members = List.copyOf(members);
      wanted = List.copyOf(wanted);
    }
  }

  /** A learner's announcement, with its snapshot progress. */
  record LearnerAnnounced(MembershipChangePlan.Learner learner, int percent)
      implements GroupMemberActorMessage {}

  /**
   * Leaves the group and deletes its local data.
   *
   * @param view the number of a membership without this node; the member stays if its log has that
   *     or a newer one
   */
  record Leave(int view, CompletableFuture<Boolean> left) implements GroupMemberActorMessage {}

  record Propose(WriteBatch batch, MasterEpoch epoch, CompletableFuture<Long> done)
      implements GroupMemberActorMessage {}

  record MoveTo(NodeId node, Runnable onDeclined) implements GroupMemberActorMessage {}

  /** Stops serving, until any member serves in a later epoch. */
  record StepDown() implements GroupMemberActorMessage {}

  /** Lets another member serve, if one can. */
  record HandOver() implements GroupMemberActorMessage {}

  record GetAppliedIndex(CompletableFuture<Long> answer) implements GroupMemberActorMessage {}

  /** A task of the member, to be run on its thread. */
  record Run(Runnable task) implements GroupMemberActorMessage {}

  /** A reply to the lease request of the given view. */
  record WrappedLeaseReply(long view, LeaseReply reply) implements GroupMemberActorMessage {}

  record Tick() implements GroupMemberActorMessage {}

  record Load() implements GroupMemberActorMessage {}

  record Loaded(GroupMemberStorageLifecycle start) implements GroupMemberActorMessage {}

  /** The member failed to load or failed while running. */
  record Failed(Throwable why) implements GroupMemberActorMessage {}
}
