package io.troupe.mrc.namespace;

import io.troupe.actors.across.TransactionId;

/** The result of trying to record a transaction's commit decision. */
public sealed interface Decided {
  /** The transaction is committed with this reply. */
  record Now(Outcome.Value answer) implements Decided {}

  /** The transaction is not committed: another attempt has applied the change, with this reply. */
  record Before(Outcome.Value answer) implements Decided {}

  /** Another transaction has to end first. */
  record Held(TransactionId by) implements Decided {}
}
