package io.troupe.lsm.group;

import io.troupe.lsm.replicated.LogPosition;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.VoterConfiguration;

/**
 * A message between members of a group. Messages may be lost, duplicated, delayed or reordered.
 * Their size is at most {@link ReplicationGroupSettings#MAX_MESSAGE_BYTES} plus a small overhead.
 */
public sealed interface ReplicationGroupMessage {

  /** Wraps a message of the log replication protocol. */
  record OfLog(LogReplicationMessage message) implements ReplicationGroupMessage {}

  /**
   * Offers a snapshot to a member that needs entries that have been trimmed.
   *
   * @param transfer a unique transfer id
   * @param bytes total size of the keys and values
   */
  record Offer(long transfer, LogPosition position, VoterConfiguration membership, long bytes)
      implements ReplicationGroupMessage {}

  /**
   * Requests snapshot chunks.
   *
   * @param next the first missing chunk; earlier ones are on the receiver's disk
   * @param retry whether this is a retry because no chunk arrived
   */
  record Pull(long transfer, long next, boolean retry) implements ReplicationGroupMessage {}

  /**
   * A part of a snapshot.
   *
   * @param number zero-based sequence number
   * @param last whether this is the final chunk
   */
  record Chunk(long transfer, long number, byte[] bytes, boolean last)
      implements ReplicationGroupMessage {}

  /** Reports that the transfer is finished or unknown. */
  record Close(long transfer) implements ReplicationGroupMessage {}
}
