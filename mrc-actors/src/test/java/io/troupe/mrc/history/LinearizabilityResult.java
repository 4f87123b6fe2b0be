package io.troupe.mrc.history;

/** The result of checking a history. */
public enum LinearizabilityResult {
  /** Some order, with each call taking effect between its start and end, explains the history. */
  LINEARIZABLE,
  /** No order explains the history. */
  VIOLATED,
  /** The search reached its step limit. */
  UNDECIDED
}
