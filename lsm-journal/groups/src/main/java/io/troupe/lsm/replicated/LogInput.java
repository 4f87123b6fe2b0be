package io.troupe.lsm.replicated;

/** An input to the replicated log's state machine. */
public sealed interface LogInput {

  /** A message arrived. */
  record Received(MemberId from, LogMessage message) implements LogInput {}

  /** Time has passed. Required at least every {@link LogReplicationSettings#retryNanos}. */
  record Tick() implements LogInput {}

  /** This member holds the group's lease and should become master. */
  record LeaseGained() implements LogInput {}

  /** This member no longer holds the lease. Also cancels a {@link SearchForMaster}. */
  record LeaseLost() implements LogInput {}

  /**
   * No member seems able to acquire the lease. This member should determine what is committed,
   * unless a master exists.
   */
  record SearchForMaster() implements LogInput {}

  /** Another member is sending a snapshot, which, like entries, shows that there is a master. */
  record SnapshotActivity(MemberId by) implements LogInput {}

  /** Reports whether the store accepts writes that need space. */
  record SpaceStatus(boolean hasSpace) implements LogInput {}

  /** A proposal, which only a serving master accepts. */
  record Propose(LogEntry.Content content) implements LogInput {}

  /** Starts or stops replication to a non-voting member. */
  record Learner(MemberId member, boolean wanted) implements LogInput {}

  /** The effect with that ticket is on disk, and so are all before it. */
  record Persisted(long ticket) implements LogInput {}

  /** A snapshot has durably replaced the state. */
  record SnapshotInstalled(Position position, Membership membership) implements LogInput {}

  /** The applied entries up to an index were trimmed from the log. */
  record Compacted(long index) implements LogInput {}

  /**
   * Hand over to any responsive, up-to-date voter, because of a local problem that the log cannot
   * see. If there is none, this member stays master.
   */
  record HandOver() implements LogInput {}

  /** Stop accepting proposals, and hand the lease to the given voter once it has caught up. */
  record Transfer(MemberId to) implements LogInput {}
}
