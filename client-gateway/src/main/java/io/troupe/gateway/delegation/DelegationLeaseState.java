package io.troupe.gateway.delegation;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client's delegation lease from one partition, and the recall replies that it owes. Threads
 * outside the gateway actor use only the volatile fields.
 */
final class DelegationLeaseState {
  OptionalLong number = OptionalLong.empty();

  /** See {@link io.troupe.actors.delegation.DelegationLease#continuityToken}; 0 without a lease. */
  long continuityToken;

  /** Grows when a lease begins that does not continue the previous one. */
  long generation = 1;

  /**
   * The expiry is tracked on both clocks, because the monotonic one stops while a laptop sleeps.
   */
  record Expiry(long nanos, long millis) {}

  /** Null without a lease. */
  volatile @Nullable Expiry expiry;

  /** The number of the newest answered request. Replies to older ones are ignored. */
  long lastAnswered = Long.MIN_VALUE;

  long renewalSentNanos;
  volatile long usedNanos;
  boolean isRenewing;

  final ExclusiveDelegationIdleTracker claims = new ExclusiveDelegationIdleTracker();

  /** Recalls that are being processed, or whose reply the MRC may not have. */
  final Set<Long> activeRecalls = new HashSet<>();

  final Set<Long> acknowledgedRecalls = new LinkedHashSet<>();
  final Set<Long> completedRecalls = new LinkedHashSet<>();

  long remainingNanos(long nanos, long millis) {
    Expiry until = expiry;
    return until == null
        ? 0
        : Math.max(
            0,
            Math.min(
                until.nanos() - nanos, TimeUnit.MILLISECONDS.toNanos(until.millis() - millis)));
  }
}
