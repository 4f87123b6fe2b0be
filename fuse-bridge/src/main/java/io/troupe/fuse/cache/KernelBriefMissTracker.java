package io.troupe.fuse.cache;

import io.troupe.actors.fs.Name;
import io.troupe.gateway.delegation.Delegations;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.LongPredicate;

/**
 * Lets the kernel briefly cache the names that are missing from a directory that this mount
 * created. Programs that fill a directory often look a name up several times before they create it.
 *
 * <p>Only the directory's delegation covers such a name. Its recall waits for the names to expire,
 * so the kernel need not be able to invalidate them. Thread-safe.
 */
final class KernelBriefMissTracker {
  static final long TIMEOUT_NANOS = Duration.ofMillis(10).toNanos();

  /** The kernel rounds a timeout up to ticks of at most 10 ms, and the last tick is still valid. */
  private static final long EXPIRY_NANOS = TIMEOUT_NANOS + Duration.ofMillis(20).toNanos();

  private record Miss(Name name, long untilNanos) {}

  private final Delegations delegations;
  private final BiFunction<Long, Name, CompletableFuture<?>> lookupBarrier;
  private final long maxReplyNanos;

  /** The latest miss of each directory, oldest first. */
  private final SequencedMap<Long, Miss> latest = new LinkedHashMap<>();

  /**
   * Creates a tracker.
   *
   * @param lookupBarrier completes when the kernel has processed the replies to the lookups that
   *     are pending in a directory
   * @param maxReplyNanos how long after a miss a recall still waits for that barrier
   */
  KernelBriefMissTracker(
      Delegations delegations,
      BiFunction<Long, Name, CompletableFuture<?>> lookupBarrier,
      long maxReplyNanos) {
    this.delegations = delegations;
    this.lookupBarrier = lookupBarrier;
    this.maxReplyNanos = maxReplyNanos;
  }

  /** Returns how long the kernel may cache a name that a lookup has not found; 0 for not at all. */
  long grant(long directory, Name name) {
    if (delegations.missesValidNanos(directory) <= 0) {
      return 0;
    }
    track(directory, name);
    return Math.min(TIMEOUT_NANOS, delegations.missesValidNanos(directory));
  }

  private synchronized void track(long directory, Name name) {
    long now = System.nanoTime();
    while (!latest.isEmpty() && latest.firstEntry().getValue().untilNanos() - now < 0) {
      latest.pollFirstEntry();
    }
    latest.putLast(directory, new Miss(name, now + maxReplyNanos + EXPIRY_NANOS));
  }

  synchronized List<Long> directories(LongPredicate filter) {
    return latest.keySet().stream().filter(filter::test).toList();
  }

  private synchronized Optional<Miss> latestMiss(long directory) {
    return Optional.ofNullable(latest.get(directory))
        .filter(miss -> miss.untilNanos() - System.nanoTime() > 0);
  }

  /**
   * Returns the wait for the expiry of the directory's missing names, if the kernel may have any.
   */
  Optional<CompletableFuture<Void>> recalled(long directory) {
    return latestMiss(directory).map(miss -> awaitExpiry(directory, miss));
  }

  /** The kernel starts a timeout only when it processes the reply, so the barrier comes first. */
  private CompletableFuture<Void> awaitExpiry(long directory, Miss miss) {
    CompletableFuture<Void> expired = new CompletableFuture<>();
    var unused =
        lookupBarrier
            .apply(directory, miss.name())
            .thenRun(() -> expireAt(expired, System.nanoTime() + EXPIRY_NANOS));
    expireAt(expired, miss.untilNanos());
    return expired.thenRun(() -> forget(directory, miss));
  }

  private static void expireAt(CompletableFuture<Void> expired, long nanos) {
    var unused = KernelCacheCoordinator.completeBy(expired, nanos);
  }

  private synchronized void forget(long directory, Miss miss) {
    latest.remove(directory, miss);
  }
}
