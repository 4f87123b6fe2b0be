package io.troupe.gateway.delegation;

import io.troupe.actors.delegation.DelegationCacheKeys;
import java.util.Set;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * Records the logical time at which each cache key was last recalled or changed by this client, so
 * that older replies are not cached. Keys share hash slots; a collision only costs another request.
 */
final class CacheInvalidationStamps {
  private static final int BITS = 12;

  private final Set<DelegationClientSafetyRule> rules;
  private final long[] recalled = new long[1 << BITS];
  private final long[] changed = new long[1 << BITS];
  private final AtomicIntegerArray changing = new AtomicIntegerArray(1 << BITS);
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
    changing.incrementAndGet(DelegationCacheKeys.slot(cacheKey, BITS));
  }

  /** Ends a change; {@link #changed} follows. */
  void endChange(long cacheKey) {
    changing.decrementAndGet(DelegationCacheKeys.slot(cacheKey, BITS));
  }

  void changed(long cacheKey) {
    changed[DelegationCacheKeys.slot(cacheKey, BITS)] = next();
  }

  /** Any thread may call this. */
  boolean isChanging(long cacheKey) {
    return changing.get(DelegationCacheKeys.slot(cacheKey, BITS)) > 0;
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
