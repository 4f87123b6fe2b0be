package io.troupe.gateway.rpc;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * A clock for timeouts that stops while this process does: during Ctrl-Z, in a frozen container or
 * under heavy swapping. A thread ticks it, and a gap between two ticks counts for at most a second.
 * Leases must not use it, because they expire on other machines too. Thread-safe.
 */
public final class SuspendExcludingClock implements AutoCloseable {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long MAX_GAP_NANOS = 2 * TICK_NANOS;

  private record Tick(long realNanos, long awakeNanos, long maxGapNanos) {
    long awakeAt(long now) {
      return awakeNanos + Math.min(now - realNanos, maxGapNanos);
    }
  }

  private final LongSupplier real;
  private volatile Tick last;
  private volatile boolean closed;

  SuspendExcludingClock(LongSupplier real) {
    this.real = real;
    this.last = new Tick(real.getAsLong(), 0, MAX_GAP_NANOS);
  }

  /** Starts a clock with a thread of its own: a blocked pool must not stop the timeouts. */
  public static SuspendExcludingClock start() {
    SuspendExcludingClock clock = new SuspendExcludingClock(System::nanoTime);
    Thread.ofPlatform().daemon().name("awake-clock").start(clock::run);
    return clock;
  }

  private void run() {
    while (!closed) {
      LockSupport.parkNanos(TICK_NANOS);
      tick();
    }
  }

  synchronized void tick() {
    long now = real.getAsLong();
    last = new Tick(now, last.awakeAt(now), closed ? Long.MAX_VALUE : MAX_GAP_NANOS);
  }

  /** For how long the process has run since this clock was started. */
  public long nanos() {
    Tick tick = last;
    return tick.awakeAt(real.getAsLong());
  }

  /**
   * Like {@link Future#get(long, TimeUnit)}, but a suspension of the process counts as one second.
   */
  public static <T> T await(Future<T> future, long seconds)
      throws ExecutionException, InterruptedException, TimeoutException {
    for (long left = seconds; ; left--) {
      try {
        return future.get(1, TimeUnit.SECONDS);
      } catch (TimeoutException e) {
        if (left <= 1) {
          throw e;
        }
      }
    }
  }

  /** Ends the thread. The clock then follows real time, so that pending timeouts still expire. */
  @Override
  public void close() {
    closed = true;
    tick();
  }
}
