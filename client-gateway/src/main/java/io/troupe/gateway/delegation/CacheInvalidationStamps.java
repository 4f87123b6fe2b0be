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

  void recalled(long subject) {
    recalled[DelegationCacheKeys.slot(subject, BITS)] = next();
  }

  void beginChange(long subject) {
    changing[DelegationCacheKeys.slot(subject, BITS)]++;
  }

  /** Ends a change; {@link #changed} follows. */
  void endChange(long subject) {
    changing[DelegationCacheKeys.slot(subject, BITS)]--;
  }

  void changed(long subject) {
    changed[DelegationCacheKeys.slot(subject, BITS)] = next();
  }

  boolean isChanging(long subject) {
    return changing[DelegationCacheKeys.slot(subject, BITS)] > 0;
  }

  boolean isRecalledSince(long subject, long stamp) {
    return recalled[DelegationCacheKeys.slot(subject, BITS)] > stamp
        && rules.contains(DelegationClientSafetyRule.MIND_RECALLS_UNDER_WAY);
  }

  boolean isUnchangedSince(long subject, long stamp) {
    boolean isOwn = isChanging(subject) || changed[DelegationCacheKeys.slot(subject, BITS)] > stamp;
    return !isRecalledSince(subject, stamp)
        && !(isOwn && rules.contains(DelegationClientSafetyRule.MIND_OWN_CHANGES));
  }
}
