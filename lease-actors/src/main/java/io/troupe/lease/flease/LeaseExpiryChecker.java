package io.troupe.lease.flease;

import io.troupe.actors.lease.Lease;
import io.troupe.lease.flease.LeaseSafetyRules.Rule;

/**
 * Decides whether a lease is valid, expired or in the grace period between the two, given a clock
 * whose error is within the drift bound.
 */
record LeaseExpiryChecker(LeaseTimingParameters timing, LeaseSafetyRules rules) {
  /** Whether true time is certainly before the lease's expiry. */
  boolean isValid(Lease lease, long now) {
    return now < lease.until() - timing.drift();
  }

  /** Whether true time is certainly after the lease's expiry. */
  boolean isExpired(Lease lease, long now) {
    return now >= expiredAt(lease);
  }

  /**
   * Whether a correct clock could have set the expiry. A later expiry comes from a wrong clock and
   * is ignored, since it would block all other nodes until then.
   */
  boolean isPlausible(Lease lease, long now) {
    return lease.until() <= now + timing.maxLease() + 2 * timing.drift();
  }

  /** The local time from which the lease has certainly expired. */
  long expiredAt(Lease lease) {
    return rules.isEnabled(Rule.GRACE)
        ? lease.until() + timing.drift() + 1
        : lease.until() - timing.drift();
  }

  /** The local time from which the holder must not act. */
  long holderStopsAt(Lease lease) {
    return rules.isEnabled(Rule.HOLDER_STOPS_EARLY)
        ? lease.until() - timing.drift()
        : lease.until();
  }
}
