package io.troupe.gateway.client;

/** The consistency level for reads of a volume's names and attributes. */
public enum Consistency {
  /** Reads see every change that was acknowledged to any client. */
  STRICT,
  /**
   * Reads may be stale by {@code troupe.gateway.staleness}. While the metadata has no master, they
   * still succeed and may be older. The client always sees its own changes. This matters only for
   * volumes with metadata on several MRCs.
   */
  RELAXED,
  /**
   * A mount takes no delegations, so other clients never wait for it. Its kernel caches names and
   * attributes for {@code troupe.fuse.entry-timeout}, and an open sees all data of earlier closes.
   * For the Java client, which has no cache, this equals {@link #STRICT}.
   */
  CLOSE_TO_OPEN
}
