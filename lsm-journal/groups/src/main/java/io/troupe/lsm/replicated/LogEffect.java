package io.troupe.lsm.replicated;

import java.util.List;
import java.util.Optional;

/**
 * An action that a member must perform, in order. Disk writes complete in order, and {@link
 * LogInput.Persisted} reports their tickets.
 */
public sealed interface LogEffect {

  /** Persist the promised epoch. */
  record PersistPromise(long ticket, long epoch) implements LogEffect {}

  /** Remove entries from an index on, then add these. */
  record PersistEntries(long ticket, long truncateFrom, List<LogEntry> entries)
      implements LogEffect {}

  record Send(MemberId to, LogMessage message) implements LogEffect {}

  /**
   * Read the entries after a position up to an index from the log and send them, in as many
   * messages as it takes.
   *
   * @param fetched as {@link LogMessage.Fetched}; otherwise as {@link LogMessage.Append}
   */
  record Ship(MemberId to, long epoch, Position after, long upTo, long committed, boolean fetched)
      implements LogEffect {}

  /** Send a snapshot, because the member needs trimmed entries. */
  record ShipSnapshot(MemberId to, long epoch) implements LogEffect {}

  /** Apply the entries up to an index, which are committed, and complete their proposals. */
  record Commit(long index) implements LogEffect {}

  /** Start serving: this member is master, and its log has all committed entries. */
  record Serve(long epoch) implements LogEffect {}

  /** This member is no longer master. The outcome of its uncommitted proposals is unknown. */
  record StopServing(long epoch) implements LogEffect {}

  /** A proposal was rejected. */
  record Rejected(LogEntry.Content content, String why) implements LogEffect {}

  /** Release the lease, optionally to a named successor. */
  record ReleaseLease(Optional<MemberId> to) implements LogEffect {}
}
