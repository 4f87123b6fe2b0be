package io.troupe.sharding.directory;

/** Limits the size of the catalog, if the DIR is replicated. */
record CatalogSizeLimit(boolean isReplicated) {
  /** A replicated DIR's state is one proposal, which is limited to 1 MiB. */
  private static final long MAX_BYTES = 960 << 10;

  boolean isFull(ClusterCatalogState state) {
    return isReplicated && isTooLargeToReplicate(state);
  }

  /** Whether the state exceeds the size of one proposal. */
  static boolean isTooLargeToReplicate(ClusterCatalogState state) {
    return state.sizeBytes() > MAX_BYTES;
  }
}
