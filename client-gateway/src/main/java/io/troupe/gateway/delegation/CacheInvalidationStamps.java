package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.DelegationCacheKeys;
import java.util.Set;

/**
 * Records the logical time at which each cache key was last recalled or changed by this client, so
 * that older replies are not cached. Keys share hash slots; a collision only costs another request.
 */
final class CacheInvalidationStamps {
  private static final int BITS = 12;

  private final Set<DelegationClientSafetyRule> rules;
  private final long[] recalled = new long[1 << BITS];
  private final long[] changed = new long[1 << BITS];
  private final int[] changing = new int[1 << BITS];
  private long now;

  CacheInvalidationStamps(Set<DelegationClientSafetyRule> rules) {
    this.rules = rules;
  }

  /** Advances the logical clock. */
  long next() {
    return ++now;
  }

  void recalled(long cacheKey) {
    recalled[DelegationCacheKeys.slot(cacheKey, BITS)] = next();
  }

  void beginChange(long cacheKey) {
    changing[DelegationCacheKeys.slot(cacheKey, BITS)]++;
  }

  /** Ends a change; {@link #changed} follows. */
  void endChange(long cacheKey) {
    changing[DelegationCacheKeys.slot(cacheKey, BITS)]--;
  }

  void changed(long cacheKey) {
    changed[DelegationCacheKeys.slot(cacheKey, BITS)] = next();
  }

  boolean isChanging(long cacheKey) {
    return changing[DelegationCacheKeys.slot(cacheKey, BITS)] > 0;
  }

  boolean isRecalledSince(long cacheKey, long stamp) {
    return recalled[DelegationCacheKeys.slot(cacheKey, BITS)] > stamp
        && rules.contains(DelegationClientSafetyRule.MIND_RECALLS_UNDER_WAY);
  }

  boolean isUnchangedSince(long cacheKey, long stamp) {
    boolean isOwn =
        isChanging(cacheKey) || changed[DelegationCacheKeys.slot(cacheKey, BITS)] > stamp;
    return !isRecalledSince(cacheKey, stamp)
        && !(isOwn && rules.contains(DelegationClientSafetyRule.MIND_OWN_CHANGES));
  }
}
