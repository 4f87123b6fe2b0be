package io.troupe.sharding.group;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.id.NodeId;
import io.troupe.lsm.pekko.CommitRoute;
import java.time.Instant;
import java.util.Optional;

/**
 * A group of one or more members, as a role on this node sees it. It provides both the right to act
 * and the route of the writes, so that the two always agree. Thread-safe.
 *
 * <p>A node is the {@link #SOLE} member, is {@link #ABSENT}, or runs a member with a log ({@link
 * ReplicationGroupHandle}). The default methods describe a node that runs no such member.
 */
@FunctionalInterface
public interface ReplicationGroup {
  /**
   * The permanent mastership of a sole member. A log that later adopts the member's data never
   * serves in this epoch, and so refuses writes that were still in flight.
   */
  GroupMasterLease SOLE_MASTERSHIP = new GroupMasterLease(new MasterEpoch(1), Instant.MAX);

  /** A group that has only ever had this node. It has no log and commits straight to the store. */
  ReplicationGroup SOLE =
      new ReplicationGroup() {
        @Override
        public GroupMasterLease mastership() {
          return SOLE_MASTERSHIP;
        }

        @Override
        public boolean isSole() {
          return true;
        }

        @Override
        public Optional<CommitRoute> commitRoute() {
          return Optional.empty();
        }
      };

  /** A group with a log in which this node does not participate now. It refuses all writes. */
  ReplicationGroup ABSENT = () -> GroupMasterLease.NONE;

  /** The most recently published mastership. Callers must check its validity against the clock. */
  GroupMasterLease mastership();

  /** Whether the group has no log. A group that shrinks to one member keeps its log. */
  default boolean isSole() {
    return false;
  }

  /**
   * Returns the route of one write, or empty if it goes straight to the local store. Call it before
   * the reads on which the write is based.
   */
  default Optional<CommitRoute> commitRoute() {
    return Optional.of(
        ReplicatedLogCommitRoute.closed("this node is not an active member of the group"));
  }

  /** The log's recent status on its master; elsewhere it lists no members. */
  default ReplicationGroupStatus status() {
    return ReplicationGroupStatus.NONE;
  }

  /** False if the log recently refused writes that need space, on this node or on a majority. */
  default boolean hasSpace() {
    return true;
  }

  /** Whether this member is full and about to hand over to one that has space. */
  default boolean isHandingOverForSpace() {
    return false;
  }

  /**
   * Hands the mastership to a member once that member has caught up.
   *
   * @param onDeclined runs if that member does not respond or is incomplete; it must not block
   */
  default void moveTo(NodeId node, Runnable onDeclined) {
    onDeclined.run();
  }

  /**
   * Hands over to another member if possible, because this one is missing data.
   *
   * @return whether another member may take over shortly; otherwise this one must keep serving
   */
  default boolean tryHandOver() {
    return false;
  }

  /**
   * Ends the log's epoch. Proposals are refused until some member, possibly this one, serves in a
   * new epoch.
   */
  default void stepDown() {}
}
