package io.troupe.sharding.group;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.lease.LeaseReply;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.GroupMessage;
import io.troupe.lsm.group.GroupStart;
import io.troupe.lsm.replicated.MemberId;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A node-local message to the actor of one group member. */
sealed interface GroupCommand {
  record Arrived(MemberId from, MemberId to, GroupMessage message) implements GroupCommand {}

  /** The known current members and the desired members. */
  record Keep(List<NodeId> members, List<NodeId> wanted) implements GroupCommand {
    public Keep {
      members = List.copyOf(members);
      wanted = List.copyOf(wanted);
    }
  }

  /** A learner's announcement, with its snapshot progress. */
  record Heard(MemberPlan.Waiting waiting, int percent) implements GroupCommand {}

  /**
   * Leaves the group and deletes its local data.
   *
   * @param view the number of a membership without this node; the member stays if its log has that
   *     or a newer one
   */
  record Leave(int view, CompletableFuture<Boolean> left) implements GroupCommand {}

  record Propose(WriteBatch batch, Epoch epoch, CompletableFuture<Long> done)
      implements GroupCommand {}

  record MoveTo(NodeId node) implements GroupCommand {}

  /** Stops serving, until any member serves in a later epoch. */
  record StepDown() implements GroupCommand {}

  /** Lets another member serve, if one can. */
  record HandOver() implements GroupCommand {}

  record AskApplied(CompletableFuture<Long> answer) implements GroupCommand {}

  /** A task of the member, to be run on its thread. */
  record Run(Runnable task) implements GroupCommand {}

  /** A reply to the lease request of the given view. */
  record Leased(long view, LeaseReply reply) implements GroupCommand {}

  record Tick() implements GroupCommand {}

  record Load() implements GroupCommand {}

  record Loaded(GroupStart start) implements GroupCommand {}

  /** The member failed to load or failed while running. */
  record Failed(Throwable why) implements GroupCommand {}
}
