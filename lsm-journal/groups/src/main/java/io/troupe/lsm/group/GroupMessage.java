package io.troupe.lsm.group;

import io.troupe.lsm.replicated.LogMessage;
import io.troupe.lsm.replicated.Membership;
import io.troupe.lsm.replicated.Position;

/**
 * A message between members of a group. Messages may be lost, duplicated, delayed or reordered.
 * Their size is at most {@link GroupSettings#MAX_MESSAGE_BYTES} plus a small overhead.
 */
public sealed interface GroupMessage {

  /** Wraps a message of the log replication protocol. */
  record OfLog(LogMessage message) implements GroupMessage {}

  /**
   * Offers a snapshot to a member that needs entries that have been trimmed.
   *
   * @param transfer a unique transfer id
   * @param bytes total size of the keys and values
   */
  record Offer(long transfer, Position position, Membership membership, long bytes)
      implements GroupMessage {}

  /**
   * Requests snapshot chunks.
   *
   * @param next the first missing chunk; earlier ones are on the receiver's disk
   * @param retry whether this is a retry because no chunk arrived
   */
  record Pull(long transfer, long next, boolean retry) implements GroupMessage {}

  /**
   * A part of a snapshot.
   *
   * @param number zero-based sequence number
   * @param last whether this is the final chunk
   */
  record Chunk(long transfer, long number, byte[] bytes, boolean last) implements GroupMessage {}

  /** Reports that the transfer is finished or unknown. */
  record Close(long transfer) implements GroupMessage {}
}
