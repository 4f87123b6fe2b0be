package io.troupe.mrc.namespace;

import io.troupe.actors.transaction.TransactionId;

/** The result of trying to record a transaction's commit decision. */
public sealed interface CommitDecisionResult {
  /** The transaction is committed with this reply. */
  record Committed(ReplyCacheEntry.Value answer) implements CommitDecisionResult {}

  /** The transaction is not committed: another attempt has applied the change. */
  record AlreadyApplied() implements CommitDecisionResult {}

  /** Another transaction has to end first. */
  record Blocked(TransactionId by) implements CommitDecisionResult {}
}
