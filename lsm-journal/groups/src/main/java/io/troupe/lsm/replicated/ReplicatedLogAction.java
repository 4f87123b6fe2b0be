package io.troupe.lsm.replicated;

import java.util.List;
import java.util.Optional;

/**
 * An action that a member must perform, in order. Disk writes complete in order, and {@link
 * ReplicatedLogInput.Persisted} reports their tickets.
 */
public sealed interface ReplicatedLogAction {

  /** Persist the promised epoch. */
  record PersistPromise(long ticket, long epoch) implements ReplicatedLogAction {}

  /** Remove entries from an index on, then add these. */
  record PersistEntries(long ticket, long truncateFrom, List<ReplicatedLogEntry> entries)
      implements ReplicatedLogAction {}

  record Send(GroupMemberId to, LogReplicationMessage message) implements ReplicatedLogAction {}

  /**
   * Read the entries after a position up to an index from the log and send them, in as many
   * messages as it takes.
   *
   * @param fetched as {@link LogReplicationMessage.Fetched}; otherwise as {@link
   *     LogReplicationMessage.Append}
   */
  record Ship(
      GroupMemberId to, long epoch, LogPosition after, long upTo, long committed, boolean fetched)
      implements ReplicatedLogAction {}

  /** Send a snapshot, because the member needs trimmed entries. */
  record ShipSnapshot(GroupMemberId to, long epoch) implements ReplicatedLogAction {}

  /** Apply the entries up to an index, which are committed, and complete their proposals. */
  record Commit(long index) implements ReplicatedLogAction {}

  /** Start serving: this member is master, and its log has all committed entries. */
  record Serve(long epoch) implements ReplicatedLogAction {}

  /** This member is no longer master. The outcome of its uncommitted proposals is unknown. */
  record StopServing(long epoch) implements ReplicatedLogAction {}

  /** A proposal was rejected. */
  record Rejected(ReplicatedLogEntry.Content content, String why) implements ReplicatedLogAction {}

  /** Release the lease, optionally to a named successor. */
  record ReleaseLease(Optional<GroupMemberId> to) implements ReplicatedLogAction {}
}
