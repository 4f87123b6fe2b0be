package io.troupe.lsm.replicated;

/** Deliberate protocol bugs that the simulation must detect. */
enum LogProtocolMutant {
  NONE,
  /** Promises are lost in a crash. */
  PROMISE_NOT_STORED,
  /** Entries are lost in a crash. */
  ENTRIES_NOT_STORED,
  /** Writes are acknowledged before they are durable. */
  ANSWER_BEFORE_DISK,
  /** Appends are accepted without checking the preceding position. */
  POSITION_NOT_CHECKED,
  /** Appends of older epochs are accepted. */
  OLD_EPOCHS_TAKEN,
  /** A candidate ignores more up-to-date logs. */
  LONGEST_LOG_IGNORED,
  /** One acknowledgement counts for several members. */
  MINORITY_COMMITS,
  /** A holder keeps the lease even if it lags or its disk hangs. */
  LEASE_KEPT
}
