package io.troupe.lsm.pekko.follow;

/** The kind of write that a live query subscribes to. */
public sealed interface Topic {
  /** Writes of one persistence id. */
  record OfId(String persistenceId) implements Topic {}

  /** Writes with one tag. */
  record OfTag(String tag) implements Topic {}

  /** All writes. */
  record Anything() implements Topic {}
}
