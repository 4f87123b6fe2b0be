package io.troupe.mrc.volume;

/**
 * The rules on which a replicated partition's consistency depends. Tests disable one at a time to
 * verify that the simulation detects it. The internal rules of the lease protocol and the
 * replicated log have their own simulators.
 */
enum ReplicatedPartitionSafetyRule {
  /** A node answers only as long as its lease is valid by its clock. */
  ANSWER_UNDER_THE_LEASE(16),
  /**
   * A restarted node votes for no lease until all leases that it may have forgotten have expired.
   */
  MUTE_AFTER_A_START(66),
  /** The lease holder serves only when its log has all committed entries. */
  RECOVER_BEFORE_SERVING(66),
  /** The lease holder serves only when it has applied all committed entries. */
  APPLY_BEFORE_SERVING(2750),
  /** A change is answered when it is committed. */
  COMMIT_BEFORE_ANSWERING(1),
  /** An entry is committed only when a majority has it on disk. */
  MAJORITY(1),
  /** A member refuses entries from an epoch older than the one that it has promised. */
  REFUSE_OLD_EPOCHS(17),
  /** Entries are synced before they are acknowledged. */
  KEEP_ENTRIES(2),
  /** A batch is refused if another Volume has committed since the batch was built. */
  REFUSE_BATCHES_OF_BEFORE(1451),
  /** A Volume reads nothing while a predecessor's batch may be in flight. */
  RECOVER_BEFORE_READING(1750),
  /** No orphan is deleted before the grace period for reporting opens has ended. */
  WAIT_FOR_OPENS(3),
  /** A read of several records uses one snapshot. */
  READ_ONE_STATE(1972),
  /** A change's outcome is stored in the same commit. */
  REMEMBER_OUTCOMES(1),
  /** An outcome that changed nothing is stored too if the client has retried. */
  REMEMBER_WHAT_CHANGED_NOTHING(1337),
  /** A change, which may open a file, is bound to the Volume incarnation that its client knows. */
  ASK_ONE_VOLUME(23204);

  /** A seed that has detected the disabled rule. The search for a failing seed starts there. */
  final long knownFailingSeed;

  ReplicatedPartitionSafetyRule(long knownFailingSeed) {
    this.knownFailingSeed = knownFailingSeed;
  }
}
