package io.troupe.actors.transaction;

/** The result of walking from a directory towards the root within one partition. */
public sealed interface AncestorWalkResult {
  /**
   * The walk ended at this directory: the one searched for, the root, or one in another partition.
   */
  record To(long directory) implements AncestorWalkResult {}

  /** Another transaction is moving a directory on the path, and must finish first. */
  record Held(TransactionId by) implements AncestorWalkResult {}
}
