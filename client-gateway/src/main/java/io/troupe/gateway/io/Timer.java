package io.troupe.gateway.io;

import io.troupe.gateway.rpc.SuspendExcludingClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;

/** A monotonic clock with a scheduler for delayed actions. */
public interface Timer {
  /** Returns the time since an arbitrary origin. */
  long nanos();

  /**
   * Like {@link #nanos}, without the time in which this process was suspended. For timeouts, never
   * for leases.
   */
  default long awakeNanos() {
    return nanos();
  }

  void after(Duration delay, Runnable action);

  /**
   * Returns a future that completes with the value after the delay, unless it is completed first.
   */
  default <T> CompletableFuture<T> delayed(Duration delay, T value) {
    CompletableFuture<T> future = new CompletableFuture<>();
    after(delay, () -> future.complete(value));
    return future;
  }

  /** Uses the system's scheduler. */
  static Timer of(ActorSystem<?> system, SuspendExcludingClock awake) {
    return new Timer() {
      @Override
      public long nanos() {
        return System.nanoTime();
      }

      @Override
      public long awakeNanos() {
        return awake.nanos();
      }

      @Override
      public void after(Duration delay, Runnable action) {
        var unused = system.scheduler().scheduleOnce(delay, action, system.executionContext());
      }
    };
  }

  /** For a client without an ActorSystem. */
  static Timer ofCommonPool(SuspendExcludingClock awake) {
    return new Timer() {
      @Override
      public long nanos() {
        return System.nanoTime();
      }

      @Override
      public long awakeNanos() {
        return awake.nanos();
      }

      @Override
      public void after(Duration delay, Runnable action) {
        CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS).execute(action);
      }
    };
  }
}
