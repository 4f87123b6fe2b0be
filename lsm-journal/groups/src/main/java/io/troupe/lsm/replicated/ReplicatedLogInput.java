package io.troupe.lsm.replicated;

/** An input to the replicated log's state machine. */
public sealed interface ReplicatedLogInput {

  /** A message arrived. */
  record Received(GroupMemberId from, LogReplicationMessage message)
      implements ReplicatedLogInput {}

  /** Time has passed. Required at least every {@link LogReplicationSettings#retryNanos}. */
  record Tick() implements ReplicatedLogInput {}

  /** This member holds the group's lease and should become master. */
  record LeaseGained() implements ReplicatedLogInput {}

  /** This member no longer holds the lease. Also cancels a {@link SearchForMaster}. */
  record LeaseLost() implements ReplicatedLogInput {}

  /**
   * No member seems able to acquire the lease. This member should determine what is committed,
   * unless a master exists.
   */
  record SearchForMaster() implements ReplicatedLogInput {}

  /** Another member is sending a snapshot, which, like entries, shows that there is a master. */
  record SnapshotActivity(GroupMemberId by) implements ReplicatedLogInput {}

  /** Reports whether the store accepts writes that need space. */
  record SpaceStatus(boolean hasSpace) implements ReplicatedLogInput {}

  /** A proposal, which only a serving master accepts. */
  record Propose(ReplicatedLogEntry.Content content) implements ReplicatedLogInput {}

  /** Starts or stops replication to a non-voting member. */
  record Learner(GroupMemberId member, boolean wanted) implements ReplicatedLogInput {}

  /** The effect with that ticket is on disk, and so are all before it. */
  record Persisted(long ticket) implements ReplicatedLogInput {}

  /** A snapshot has durably replaced the state. */
  record SnapshotInstalled(LogPosition position, VoterConfiguration membership)
      implements ReplicatedLogInput {}

  /** The applied entries up to an index were trimmed from the log. */
  record Compacted(long index) implements ReplicatedLogInput {}

  /**
   * Hand over to any responsive, up-to-date voter, because of a local problem that the log cannot
   * see. If there is none, this member stays master.
   */
  record HandOver() implements ReplicatedLogInput {}

  /**
   * Stop accepting proposals, and hand the lease to the given voter once it has caught up. The
   * sender must cancel a transfer that takes too long, with a transfer to this member itself.
   */
  record Transfer(GroupMemberId to) implements ReplicatedLogInput {}
}
