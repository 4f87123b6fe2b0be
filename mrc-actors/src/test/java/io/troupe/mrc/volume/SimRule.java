package io.troupe.mrc.volume;

/**
 * Rules that what clients see rests on. Only tests leave one out, to see that it is noticed. Those
 * within the lease protocol and the replicated log have simulators of their own.
 */
enum SimRule {
  /** A node answers only as long as its lease is valid by its clock. */
  ANSWER_UNDER_THE_LEASE(16),
  /** A node that was started anew votes for no lease until all that it forgot has ended. */
  MUTE_AFTER_A_START(30),
  /** Who has the lease serves only when its log has all that was ever committed. */
  RECOVER_BEFORE_SERVING(30),
  /** And only when its records have it, too. */
  APPLY_BEFORE_SERVING(391),
  /** A change is answered when it is committed. */
  COMMIT_BEFORE_ANSWERING(1),
  /** Committed is what more than half have on disk. */
  MAJORITY(1),
  /** A member takes nothing of an epoch that is older than its promise. */
  REFUSE_OLD_EPOCHS(17),
  /** Entries are on disk before that is said. */
  KEEP_ENTRIES(2),
  /** A batch is refused when somebody else has committed since its base was read. */
  REFUSE_BATCHES_OF_BEFORE(983),
  /** A Volume reads nothing while a batch of one before it may be on its way to the records. */
  RECOVER_BEFORE_READING(1750),
  /** No file without a name goes before clients had the time to tell what they have open. */
  WAIT_FOR_OPENS(3),
  /** What takes several records is read from one state of them. */
  READ_ONE_STATE(1618),
  /** What a change came to is remembered in the same commit. */
  REMEMBER_OUTCOMES(1),
  /** What changed nothing is remembered, too, where the client had asked before. */
  REMEMBER_WHAT_CHANGED_NOTHING(803),
  /** A change, which may open a file, is for the Volume that its client has heard of. */
  ASK_ONE_VOLUME(37254);

  /** A seed that missed it when this was written: the search for one begins there. */
  final long missedBy;

  SimRule(long missedBy) {
    this.missedBy = missedBy;
  }
}
