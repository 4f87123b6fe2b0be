package io.troupe.lsm.replicated;

import java.util.List;

/** A message of the log protocol. Messages may be lost, duplicated, delayed or reordered. */
public sealed interface LogReplicationMessage {

  /** The epoch that the message belongs to. */
  long epoch();

  /** Asks for the promise to refuse all older epochs. */
  record Prepare(long epoch) implements LogReplicationMessage {}

  /**
   * Confirms that the promise is on disk.
   *
   * @param last the member's last log position
   * @param votes whether the member is a voter according to its log, and so could become master
   */
  record Promised(long epoch, LogPosition last, boolean votes) implements LogReplicationMessage {}

  /**
   * Rejects a request because of an existing promise.
   *
   * @param promised the epoch that the member has promised
   */
  record Refused(long epoch, long promised) implements LogReplicationMessage {}

  /** Requests the entries after a position from the member with the most up-to-date log. */
  record Fetch(long epoch, LogPosition after) implements LogReplicationMessage {}

  /** The reply to a {@link Fetch}: the entries after the requested position. */
  record Fetched(long epoch, LogPosition after, List<ReplicatedLogEntry> entries)
      implements LogReplicationMessage {}

  /**
   * Replicates entries, like Raft's AppendEntries.
   *
   * @param after the position before the first entry
   * @param committed the master's commit index
   */
  record Append(long epoch, LogPosition after, List<ReplicatedLogEntry> entries, long committed)
      implements LogReplicationMessage {}

  /**
   * Acknowledges that the log is durable and matches the master's up to an index.
   *
   * @param committed the member's commit index
   * @param hasSpace whether the member's store accepts writes that need space
   */
  record Appended(long epoch, long match, long committed, boolean hasSpace)
      implements LogReplicationMessage {}

  /**
   * Asks a member to catch up even if its store is nearly full, because nothing can be committed
   * without it.
   */
  record Needed(long epoch) implements LogReplicationMessage {}

  /**
   * Reports that the log lacks the position that an Append or Fetch builds on.
   *
   * @param tryAfter an index up to which the logs may match
   */
  record Mismatch(long epoch, long tryAfter) implements LogReplicationMessage {}

  /**
   * A pre-vote request: asks whether there is a master before the sender prepares the epoch. A
   * master replies with an Append.
   */
  record AskMaster(long epoch) implements LogReplicationMessage {}

  /**
   * Grants a pre-vote: the member knows of no master.
   *
   * @param epoch the epoch of the request
   * @param promised the epoch that the member has promised
   */
  record NoMaster(long epoch, long promised) implements LogReplicationMessage {}
}
