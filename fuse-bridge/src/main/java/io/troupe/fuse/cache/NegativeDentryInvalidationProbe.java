package io.troupe.fuse.cache;

import io.troupe.actors.delegation.DelegationCacheKeys;
import java.time.Duration;
import java.util.BitSet;

/**
 * Finds out whether the kernel can invalidate a cached missing name. Linux 6.19 to early 7.1 answer
 * ENOENT and keep the entry, which looks the same as an entry that is already gone.
 *
 * <p>The probe expires names that a program has just failed to find, so it needs no request to the
 * cluster. A success counts only if the name never existed in this mount. Thread-safe.
 */
final class NegativeDentryInvalidationProbe {
  /** After a takeover, the kernel can have an existing name that this process has not seen. */
  static final int SUCCESSES = 3;

  static final long RETRY_NANOS = Duration.ofMillis(200).toNanos();

  private static final int FILTER_BITS = 22;

  /** A Bloom filter of the names that the kernel may have as existing. */
  private final BitSet existing = new BitSet();

  private volatile int successes;
  private boolean isRunning;
  private long nextNanos;

  NegativeDentryInvalidationProbe(long nowNanos) {
    nextNanos = nowNanos;
  }

  boolean hasPassed() {
    return successes >= SUCCESSES;
  }

  /** Must be called before the kernel learns that the name exists. */
  void exists(long cacheKey) {
    if (!hasPassed()) {
      synchronized (this) {
        existing.set(DelegationCacheKeys.slot(cacheKey, FILTER_BITS));
      }
    }
  }

  /** Whether the caller should expire this missing name, and then call {@link #finish}. */
  synchronized boolean begin(long cacheKey, long nowNanos) {
    if (hasPassed() || isRunning || nowNanos - nextNanos < 0 || mayExist(cacheKey)) {
      return false;
    }
    isRunning = true;
    return true;
  }

  synchronized void finish(long cacheKey, boolean wasFound, long nowNanos) {
    isRunning = false;
    boolean isSuccess = wasFound && !mayExist(cacheKey);
    int before = wasFound ? successes : 0;
    successes = isSuccess ? before + 1 : before;
    nextNanos = isSuccess ? nowNanos : nowNanos + RETRY_NANOS;
  }

  private boolean mayExist(long cacheKey) {
    return existing.get(DelegationCacheKeys.slot(cacheKey, FILTER_BITS));
  }
}
