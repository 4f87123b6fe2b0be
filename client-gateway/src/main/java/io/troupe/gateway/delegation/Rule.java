package io.troupe.gateway.delegation;

/** What the promise of a {@link Holder} rests on. Only tests leave a rule out, to see it missed. */
public enum Rule {
  /** An answer is not kept where a recall has overtaken it. */
  MIND_RECALLS_UNDER_WAY,
  /** Nor where this client has changed the same meanwhile. */
  MIND_OWN_CHANGES,
  /** Nothing is used after the end of the term. */
  END_WITH_THE_TERM,
  /** Nor under another one. */
  FORGET_EARLIER_TERMS,
  /** The MRC knows how far a file reaches before its recall is answered. */
  HAND_BACK,
  /** And has all that was deferred. */
  HAND_OVER,
  /** So it has before it is asked anything that depends on that. */
  DEFERRED_FIRST,
  /** What it says of something with a deferred change is not kept. */
  MIND_DEFERRED,
  /** Nothing is deferred while another change is about to be sent. */
  MIND_CHANGES_TO_COME
}
