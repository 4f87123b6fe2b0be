package io.troupe.actors.transaction;

/** A participant's reply to a prepare request that has not failed. */
public sealed interface PrepareVote {
  /**
   * The participant is prepared, and will commit or abort as the coordinator decides.
   *
   * @param ticket identifies this prepare; a decision applies only to the matching ticket
   * @param made inode number of the directory created for the transaction, or 0
   */
  record Ready(long ticket, long made) implements PrepareVote {}

  /** A conflicting transaction must finish first. */
  record Held(TransactionId by) implements PrepareVote {}
}
