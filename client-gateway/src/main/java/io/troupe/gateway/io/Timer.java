package io.troupe.gateway.io;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorSystem;

/** Time that passes, and what is to be done later. */
public interface Timer {
  /** Of no particular origin. */
  long nanos();

  void after(Duration delay, Runnable action);

  /** Of the system that is there at the time. */
  static Timer of(Supplier<? extends ActorSystem<?>> systems) {
    return new Timer() {
      @Override
      public long nanos() {
        return System.nanoTime();
      }

      @Override
      public void after(Duration delay, Runnable action) {
        ActorSystem<?> system = systems.get();
        var unused = system.scheduler().scheduleOnce(delay, action, system.executionContext());
      }
    };
  }

  /** For a client without an ActorSystem. */
  static Timer ofCommonPool() {
    return new Timer() {
      @Override
      public long nanos() {
        return System.nanoTime();
      }

      @Override
      public void after(Duration delay, Runnable action) {
        CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS).execute(action);
      }
    };
  }
}
