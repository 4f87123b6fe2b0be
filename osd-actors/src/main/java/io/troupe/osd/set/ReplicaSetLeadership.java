package io.troupe.osd.set;

import io.troupe.actors.id.Epoch;
import io.troupe.osd.store.NotReplicaSetMasterException;
import io.troupe.sharding.group.Mastership;
import io.troupe.sharding.group.ReplicationGroupHandle;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * The period in which this node serves a set. Its mastership may lapse and resume, for example at
 * each membership change. The in-memory state stays valid if no other member has served in between.
 * Thread-safe.
 */
final class ReplicaSetLeadership {
  /** A lapsed mastership resumes within this time, if at all. */
  static final Duration RENEWAL_TIMEOUT = Duration.ofSeconds(8);

  private final String name;
  private final ReplicationGroupHandle group;
  private Epoch epoch;
  private volatile boolean ended;

  /** Completes when the leadership resumes in a new epoch, and fails when it ends. */
  private CompletableFuture<Epoch> renewed = new CompletableFuture<>();

  ReplicaSetLeadership(String name, ReplicationGroupHandle group) {
    this.name = name;
    this.group = group;
    this.epoch = group.mastership().epoch();
  }

  synchronized Epoch epoch() {
    return epoch;
  }

  /**
   * Whether no other member can have changed the set. Requests are answered only while this holds.
   */
  boolean serves() {
    Mastership now = group.mastership();
    return !ended && now.isValid(Instant.now()) && now.epoch().equals(epoch());
  }

  /** Returns the current epoch if this node is master. */
  Optional<Epoch> currentMasterEpoch() {
    Mastership now = group.mastership();
    return now.isValid(Instant.now()) ? Optional.of(now.epoch()) : Optional.empty();
  }

  /** Whether another member may be serving, which makes the in-memory state unusable. */
  boolean hasEnded() {
    return ended;
  }

  /**
   * Resumes in a new epoch. Waiters run outside the lock, because they take other locks whose
   * holders read the epoch.
   */
  void resume(Epoch now) {
    CompletableFuture<Epoch> waiting;
    synchronized (this) {
      if (ended || now.equals(epoch)) {
        return;
      }
      epoch = now;
      waiting = renewed;
      renewed = new CompletableFuture<>();
    }
    waiting.complete(now);
  }

  void end() {
    CompletableFuture<Epoch> waiting;
    synchronized (this) {
      ended = true;
      waiting = renewed;
    }
    waiting.completeExceptionally(new NotReplicaSetMasterException(name));
  }

  /**
   * Returns the epoch in which to retry a refused proposal: a newer one as soon as it exists, or
   * the same one after a pause.
   */
  synchronized CompletionStage<Epoch> retryEpoch(Epoch used, Duration pause) {
    return used.equals(epoch)
        ? renewed.copy().completeOnTimeout(used, pause.toMillis(), TimeUnit.MILLISECONDS)
        : CompletableFuture.completedFuture(epoch);
  }
}
