package io.troupe.gateway.delegation;

/**
 * The safety rules of a {@link DelegationClient}. Only tests disable one, to check that they detect
 * the fault.
 */
public enum DelegationClientSafetyRule {
  /** A reply is not cached if a recall has overtaken it. */
  MIND_RECALLS_UNDER_WAY,
  /** A reply is not cached if this client has changed the same item meanwhile. */
  MIND_OWN_CHANGES,
  /** No cache entry is used after the delegation lease expires. */
  END_WITH_THE_TERM,
  /** No cache entry is used under a later lease. */
  FORGET_EARLIER_TERMS,
  /** A file's size is reported to the MRC before its recall is answered. */
  HAND_BACK,
  /** The write-back queue is flushed before a recall is answered. */
  HAND_OVER,
  /** Buffered changes are flushed before any request that depends on them. */
  DEFERRED_FIRST,
  /** A reply about an item with a buffered change is not cached. */
  MIND_DEFERRED,
  /** No change is buffered while another change is about to be sent. */
  MIND_CHANGES_TO_COME
}
