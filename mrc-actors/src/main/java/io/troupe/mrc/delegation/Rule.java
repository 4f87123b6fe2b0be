package io.troupe.mrc.delegation;

/** What the promise of {@link Grants} rests on. Only tests leave a rule out, to see it missed. */
public enum Rule {
  /** A change is answered when its recalls are done. */
  CHANGES_WAIT,
  /** Also for those that were under way before it. */
  WAIT_FOR_EARLIER_RECALLS,
  /** So is an attempt that finds it carried out. */
  REPEATS_WAIT,
  /** A read shows a change when all have heard of it. */
  READS_WAIT,
  /** Also one that was made together with it, or on top of it. */
  SHOW_CHANGES_WHOLE,
  /** And not while it is being committed. */
  READS_WAIT_FOR_THE_BATCH,
  /** Who writes alone tells how far before others look. */
  ASK_THE_WRITER,
  /** So does who holds a directory alone, before others look for a name in it. */
  LOOKUPS_ASK_THE_WRITER,
  /** And before a change rests on what it holds. */
  CHANGES_ASK_THE_WRITER,
  /** Nobody gets alone what another holds. */
  CLAIM_WHAT_IS_FREE,
  /** Nor a directory in which another holds a name. */
  CLAIM_FREE_NAMES,
  /** A Volume that begins anew recalls all from those whom the records name. */
  RECALL_ALL_AT_BEGIN,
  /** Who does not answer a recall gets no more time than it has. */
  SHORTEN_TERMS,
  /** Requests about a file wait while its size is recovered from the OSDs. */
  WAIT_FOR_SIZE_RECOVERY,
  /** Requests wait for the claims of a holder whose term has expired. */
  WAIT_FOR_CLAIMS,
  /** Claims and evictions survive a restart of the Volume. */
  RECORD_CLAIMS,
  /** The whole backlog of an evicted holder is refused. */
  REFUSE_EVICTED
}
