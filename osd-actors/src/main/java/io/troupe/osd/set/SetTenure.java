package io.troupe.osd.set;

import io.troupe.actors.id.Epoch;
import io.troupe.osd.store.ServedElsewhereException;
import io.troupe.sharding.group.Group;
import io.troupe.sharding.group.Mastership;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * For how long this node serves a set. Its mastership may end and begin again, with each change of
 * the members for one: as long as no other member has begun to serve in between, what is in memory
 * here is as good as before. Thread-safe.
 */
final class SetTenure {
  /** A mastership that is renewed is so within that time. */
  static final Duration GONE = Duration.ofSeconds(8);

  private final String name;
  private final Group group;
  private Epoch epoch;
  private volatile boolean over;

  /** Done when it goes on under another epoch, or fails. */
  private CompletableFuture<Epoch> renewed = new CompletableFuture<>();

  SetTenure(String name, Group group) {
    this.name = name;
    this.group = group;
    this.epoch = group.mastership().epoch();
  }

  synchronized Epoch epoch() {
    return epoch;
  }

  /** Whether nobody else can have changed anything: only then anybody is answered. */
  boolean serves() {
    Mastership now = group.mastership();
    return !over && now.isValid(Instant.now()) && now.epoch().equals(epoch());
  }

  /** Under which this node is master now, if it is. */
  Optional<Epoch> next() {
    Mastership now = group.mastership();
    return now.isValid(Instant.now()) ? Optional.of(now.epoch()) : Optional.empty();
  }

  /** Another member serves, or may: nothing of this can be used any more. */
  boolean isOver() {
    return over;
  }

  /**
   * Those who wait are told outside of the lock: they take others, whose holders ask for the epoch.
   */
  void goesOn(Epoch now) {
    CompletableFuture<Epoch> waiting;
    synchronized (this) {
      if (over || now.equals(epoch)) {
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
      over = true;
      waiting = renewed;
    }
    waiting.completeExceptionally(new ServedElsewhereException(name));
  }

  /**
   * Under which something is to be tried again that was refused: at once where there is a newer
   * epoch, else when there is one, or after a pause under the same.
   */
  synchronized CompletionStage<Epoch> after(Epoch used, Duration pause) {
    return used.equals(epoch)
        ? renewed.copy().completeOnTimeout(used, pause.toMillis(), TimeUnit.MILLISECONDS)
        : CompletableFuture.completedFuture(epoch);
  }
}
