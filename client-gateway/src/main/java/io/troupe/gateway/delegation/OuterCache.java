package io.troupe.gateway.delegation;

import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A cache, such as the kernel's, of entries that {@link Delegations} has declared valid. Calls do
 * not block.
 */
public interface OuterCache {
  /**
   * Completes when the cache no longer serves these {@link
   * io.troupe.actors.delegation.DelegationCacheKeys}.
   *
   * @param changed false if they may be unchanged
   */
  CompletionStage<Void> recalled(List<Long> cacheKeys, boolean changed);

  /** Invalidates all entries of a partition, which may be unchanged. */
  CompletionStage<Void> lost(int partition);
}
