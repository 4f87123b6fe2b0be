package io.troupe.actors.policy;

import java.time.Duration;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Records the faults of one policy, and suspends a policy that keeps timing out (a circuit
 * breaker). Thread-safe.
 */
final class PolicyFaultTracker {
  /** One timeout may be a pause of the whole process. Calls that overlap count as one. */
  static final int TIMEOUTS_BEFORE_SUSPENSION = 3;

  static final Duration SUSPENSION = Duration.ofSeconds(10);

  /** Limits the log, and how often a node publishes a changed fault. */
  static final Duration REPORT_INTERVAL = Duration.ofMinutes(1);

  /** A policy that fails only for some inputs stays listed as faulty between its failures. */
  static final Duration RECOVERY = Duration.ofMinutes(10);

  private final LongSupplier nanoClock;
  private Optional<String> fault = Optional.empty();
  private long reportedAtNanos;
  private long failedAtNanos;
  private long timedOutAtNanos;
  private int consecutiveTimeouts;

  PolicyFaultTracker(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  synchronized Optional<String> fault() {
    return fault;
  }

  /**
   * Whether to call the policy now. A suspended policy gets one trial call per {@link #SUSPENSION}.
   */
  synchronized boolean admitsCall() {
    if (consecutiveTimeouts < TIMEOUTS_BEFORE_SUSPENSION) {
      return true;
    }
    if (!hasPassed(SUSPENSION, timedOutAtNanos)) {
      return false;
    }
    timedOutAtNanos = nanoClock.getAsLong();
    return true;
  }

  synchronized void onSuccess() {
    consecutiveTimeouts = 0;
    if (fault.isPresent() && hasPassed(RECOVERY, failedAtNanos)) {
      fault = Optional.empty();
    }
  }

  /**
   * Records that a call which began at this time has not been answered, and returns whether to log
   * it.
   */
  synchronized boolean onTimeout(String cause, long startedAtNanos) {
    if (consecutiveTimeouts == 0 || startedAtNanos - timedOutAtNanos >= 0) {
      consecutiveTimeouts = Math.min(consecutiveTimeouts + 1, TIMEOUTS_BEFORE_SUSPENSION);
      timedOutAtNanos = nanoClock.getAsLong();
    }
    return onFault(cause);
  }

  /** Records an exception or an invalid answer, and returns whether to log it. */
  synchronized boolean onBadAnswer(String cause) {
    consecutiveTimeouts = 0;
    return onFault(cause);
  }

  /** Records a fault that does not show whether the policy hangs, and returns whether to log it. */
  synchronized boolean onFault(String cause) {
    failedAtNanos = nanoClock.getAsLong();
    if (fault.isPresent() && !hasPassed(REPORT_INTERVAL, reportedAtNanos)) {
      return false;
    }
    fault = Optional.of(cause);
    reportedAtNanos = failedAtNanos;
    return true;
  }

  private boolean hasPassed(Duration duration, long sinceNanos) {
    return nanoClock.getAsLong() - sinceNanos >= duration.toNanos();
  }
}
