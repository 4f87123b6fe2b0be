package io.troupe.lease.flease;

import java.util.EnumSet;
import java.util.Set;

/**
 * The safety rules of the lease protocol. Only tests disable them, to show that each is necessary.
 */
final class LeaseSafetyRules {
  static final LeaseSafetyRules ALL = new LeaseSafetyRules(EnumSet.allOf(Rule.class), false);

  enum Rule {
    /** A restarted participant ignores rounds that began before the end of its mute period. */
    MUTE_AFTER_RESTART,
    /** No other node may acquire a lease during its grace period. */
    GRACE,
    /** The holder stops acting one drift bound before the lease expires. */
    HOLDER_STOPS_EARLY,
    /** A ballot includes its node and incarnation, so that no two rounds share one. */
    OWN_BALLOTS,
    /** A participant never votes in a ballot below its promise. */
    PROMISE,
    /** A quorum is more than half of the participants. */
    MAJORITY,
    /** A change of the holder raises the epoch. */
    RAISE_EPOCH,
    /** A proposer that finds an existing lease proposes that lease. */
    ADOPT,
    /** No lease is granted in a closed view. */
    VIEW,
    /** The holder stops acting before it announces the release. */
    STOP_BEFORE_GIVING_BACK,
    /** The exit of a process does not end another holder's lease that it has only adopted. */
    EXIT_ENDS_ONLY_OWN_LEASES,
    /** A cell is evicted only when its promises and votes no longer matter. */
    FORGET_LATE,
    /** State from a clock that was far ahead is dropped when the clock is corrected. */
    FORGET_WRONG_TIME
  }

  private final Set<Rule> enabled;
  private final boolean countBallots;

  private LeaseSafetyRules(Set<Rule> enabled, boolean countBallots) {
    this.enabled = enabled;
    this.countBallots = countBallots;
  }

  static LeaseSafetyRules without(Rule rule) {
    return new LeaseSafetyRules(EnumSet.complementOf(EnumSet.of(rule)), false);
  }

  /**
   * Returns these rules with counter-based ballots. The protocol is equally safe, but clock-based
   * ballots also order rounds by start time, which can hide bugs.
   */
  LeaseSafetyRules countingBallots() {
    return new LeaseSafetyRules(enabled, true);
  }

  boolean countBallots() {
    return countBallots;
  }

  boolean isEnabled(Rule rule) {
    return enabled.contains(rule);
  }
}
