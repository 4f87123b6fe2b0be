package io.troupe.mrc.delegation;

/**
 * The safety rules of {@link DelegationTable}. Only tests disable one, to verify that they detect
 * the fault.
 */
public enum DelegationSafetyRule {
  /** A change is answered when its recalls are done. */
  CHANGES_WAIT,
  /** A change also waits for recalls that were pending before it. */
  WAIT_FOR_EARLIER_RECALLS,
  /** A retry that finds its change applied also waits for the recalls. */
  REPEATS_WAIT,
  /** A read exposes a change only after all holders have acknowledged its recalls. */
  READS_WAIT,
  /** Reads also wait for items that were changed together with a recalled one, or based on it. */
  SHOW_CHANGES_WHOLE,
  /** A read does not expose a change that is still being committed. */
  READS_WAIT_FOR_THE_BATCH,
  /** An exclusive writer reports the file size before other clients read it. */
  ASK_THE_WRITER,
  /** A directory's exclusive holder flushes before other clients look up a name in it. */
  LOOKUPS_ASK_THE_WRITER,
  /** An exclusive holder flushes before another client's change depends on its inodes. */
  CHANGES_ASK_THE_WRITER,
  /** No exclusive delegation is granted for an inode that another client holds. */
  CLAIM_WHAT_IS_FREE,
  /** No exclusive delegation is granted for a directory in which another client holds a name. */
  CLAIM_FREE_NAMES,
  /** A restarted Volume recalls everything from the recorded holders. */
  RECALL_ALL_AT_BEGIN,
  /** A renewal does not extend the lease beyond the timeout of an unanswered recall. */
  SHORTEN_TERMS,
  /** Requests about a file wait while its size is recovered from the OSDs. */
  WAIT_FOR_SIZE_RECOVERY,
  /** Requests wait for the claims of a holder whose lease has expired. */
  WAIT_FOR_CLAIMS,
  /** Claims and evictions survive a restart of the Volume. */
  RECORD_CLAIMS,
  /** The backlog of an evicted holder is still replayed. */
  REPLAY_AFTER_EVICTION,
  /** A change without a claim is not applied over another client's later change. */
  CHECK_FOR_CONFLICTS,
  /** The file of a conflicting change is kept in lost+found. */
  SET_CONFLICTS_ASIDE,
  /** A batch is answered when it is on disk, because the holder then frees its changes. */
  SYNC_BATCHES,
  /** So is a direct change of names or attributes, of which the client keeps no copy. */
  SYNC_NAMESPACE_CHANGES
}
