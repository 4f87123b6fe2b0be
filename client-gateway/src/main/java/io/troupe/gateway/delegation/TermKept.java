package io.troupe.gateway.delegation;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** What a holder knows of its term with one partition, and owes it. Not thread-safe. */
final class TermKept {
  OptionalLong number = OptionalLong.empty();

  /** Grows when a term begins that does not continue the previous one. */
  long tenure = 1;

  /** By both clocks: the one that never goes back stands still while a laptop sleeps. */
  long untilNanos;

  long untilMillis;

  /** Answers to earlier questions say nothing new. */
  long lastAnswered = Long.MIN_VALUE;

  long askedNanos;
  long usedNanos;
  boolean isKeptUp;

  final ClaimUse claims = new ClaimUse();

  /** Recalls that are being carried out, or whose answer the MRC may not have. */
  final Set<Long> taken = new HashSet<>();

  final Set<Long> heard = new LinkedHashSet<>();
  final Set<Long> done = new LinkedHashSet<>();

  long leftNanos(long nanos, long millis) {
    return number.isEmpty()
        ? 0
        : Math.max(
            0, Math.min(untilNanos - nanos, TimeUnit.MILLISECONDS.toNanos(untilMillis - millis)));
  }
}
