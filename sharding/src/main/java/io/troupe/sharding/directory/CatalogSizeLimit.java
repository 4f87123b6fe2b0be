package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterFeature;

/** Limits the size of the catalog, if the DIR is replicated and still stores it as one record. */
record CatalogSizeLimit(boolean isReplicated) {
  /** A replicated DIR's state is one proposal, which is limited to 1 MiB. */
  private static final long MAX_BYTES = 960 << 10;

  boolean isFull(ClusterCatalogState state) {
    return isReplicated && isTooLargeToReplicate(state);
  }

  /** Whether the state exceeds the size of one proposal. */
  static boolean isTooLargeToReplicate(ClusterCatalogState state) {
    return !ClusterFeature.BOUNDED_SETS.isEnabled(state.protocol())
        && state.sizeBytes() > MAX_BYTES;
  }
}
