package io.troupe.sharding.group;

import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Optional;

/** The action that brings a node's participation in a group in line with the catalog. */
enum MembershipReconciliationAction {
  NONE,
  /** Add a log to this node's unreplicated partition, so that other members can join. */
  BEGIN_LOG,
  /** Bootstrap the group as one of its initial members. */
  BEGIN,
  /** Join the existing group. */
  JOIN,
  /** Delete the local state and join as a new member, since the others serve without this one. */
  JOIN_ANEW,
  /** Pass the current and desired members to the running member. */
  TELL,
  LEAVE;

  /** The state of this node's member of a group. */
  enum Stage {
    /** There is no local member. */
    NONE,
    /** The member exists on disk but is not running, because the node has just started. */
    LEFT,
    /** The member may have lost its promises. */
    DOUBTFUL,
    /** The member is joining or leaving. */
    UNDER_WAY,
    JOINED
  }

  /**
   * Decides the next action.
   *
   * @param record empty if the catalog no longer has the partition
   * @param removed whether the local records confirm that it was removed
   * @param mayHaveLostState whether this node may have been an initial member and lost that state
   * @param servedElsewhere whether another node serves the partition
   */
  static MembershipReconciliationAction next(
      Optional<PartitionRecord> record,
      NodeId self,
      Stage stage,
      boolean removed,
      boolean mayHaveLostState,
      boolean servedElsewhere) {
    if (stage == Stage.UNDER_WAY) {
      return NONE;
    }
    if (record.isEmpty()) {
      return stage != Stage.NONE && removed ? LEAVE : NONE;
    }
    PartitionRecord partition = record.get();
    if (!partition.keepers().contains(self)) {
      return stage == Stage.NONE ? NONE : LEAVE;
    }
    List<NodeId> members = partition.members();
    return switch (stage) {
      case JOINED -> TELL;
      case LEFT -> JOIN;
      case DOUBTFUL -> {
        if (members.equals(List.of(self))) {
          yield JOIN; // with the remaining data, since there is no other replica
        }
        yield servedElsewhere ? JOIN_ANEW : NONE;
      }
      case NONE -> {
        if (partition.isReplicated()) {
          yield partition.view() == 1 && members.contains(self) && !mayHaveLostState ? BEGIN : JOIN;
        }
        // Other nodes wait until the only member has added a log.
        yield members.contains(self) && !partition.isSettled() ? BEGIN_LOG : NONE;
      }
      case UNDER_WAY -> NONE;
    };
  }
}
