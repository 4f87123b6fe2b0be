package io.troupe.fuse.cache;

import io.troupe.actors.fs.Name;
import io.troupe.gateway.delegation.Delegations;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Lets the kernel briefly cache the names that are missing from a directory that this mount
 * created. Programs that fill a directory often look a name up several times before they create it.
 *
 * <p>Only the directory's delegation covers such a name. Its recall waits for the names to expire,
 * so the kernel need not be able to invalidate them. Thread-safe.
 */
final class KernelBriefMissTracker {
  static final long TIMEOUT_NANOS = Duration.ofMillis(10).toNanos();

  private record Miss(long directory, Name name) {}

  private final Delegations delegations;
  private final LongSupplier nanoClock;

  /** When the kernel's entry of each name has certainly expired, in ascending order. */
  private final SequencedMap<Miss, Long> expiries = new LinkedHashMap<>();

  KernelBriefMissTracker(Delegations delegations, LongSupplier nanoClock) {
    this.delegations = delegations;
    this.nanoClock = nanoClock;
  }

  /** Returns how long the kernel may cache a name that a lookup has not found; 0 for not at all. */
  long grant(long directory, Name name) {
    if (delegations.missesValidNanos(directory) <= 0) {
      return 0;
    }
    track(new Miss(directory, name));
    return Math.min(TIMEOUT_NANOS, delegations.missesValidNanos(directory));
  }

  private synchronized void track(Miss miss) {
    long now = nanoClock.getAsLong();
    while (!expiries.isEmpty() && expiries.firstEntry().getValue() - now < 0) {
      expiries.pollFirstEntry();
    }
    expiries.putLast(miss, now + TIMEOUT_NANOS + KernelCacheCoordinator.SLACK_NANOS);
  }

  /** Forgets a name before the reply that tells the kernel that it exists. */
  synchronized void exists(long directory, Name name) {
    expiries.remove(new Miss(directory, name));
  }

  /** Returns how long the kernel may still have a missing name of one of the directories. */
  synchronized long remainingNanos(LongPredicate directories) {
    for (var entry : expiries.reversed().entrySet()) {
      if (directories.test(entry.getKey().directory())) {
        return Math.max(0, entry.getValue() - nanoClock.getAsLong());
      }
    }
    return 0;
  }
}
