package io.troupe.gateway.client;

/** How new what is read of a volume's names and attributes has to be. */
public enum Consistency {
  /** It has everything that any client was acknowledged. */
  STRICT,
  /**
   * It may be {@code troupe.gateway.staleness} old, and older while no master of the metadata is to
   * be found: then names and attributes can be read nevertheless. The client's own changes are
   * always there. Makes a difference for volumes whose metadata are on several MRCs.
   */
  RELAXED,
  /**
   * A mount takes no delegations: its kernel shows names and attributes for {@code
   * troupe.fuse.entry-timeout} as they were, and an open sees what was closed before. Nobody waits
   * for it. To the Java client, which keeps nothing, it is {@link #STRICT}.
   */
  CLOSE_TO_OPEN
}
