package io.troupe.gateway.io;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;

/** Time that passes, and what is to be done later. */
public interface Timer {
  /** Of no particular origin. */
  long nanos();

  /** As {@link #nanos}, without this process's own standstills. For timeouts, never for leases. */
  default long awakeNanos() {
    return nanos();
  }

  void after(Duration delay, Runnable action);

  /** Uses the system's scheduler. */
  static Timer of(ActorSystem<?> system, AwakeClock awake) {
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
  static Timer ofCommonPool(AwakeClock awake) {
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
