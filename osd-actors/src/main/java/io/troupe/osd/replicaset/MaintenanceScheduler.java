package io.troupe.osd.replicaset;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the background work of all sets of an OSD on a few threads. It adds threads while steps are
 * blocked, so a stalled set or peer holds up no other set. Thread-safe.
 */
final class MaintenanceScheduler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MaintenanceScheduler.class);

  static final int MIN_THREADS = 4;

  /** A step that has run for this long counts as blocked. */
  private static final long BLOCKED_NANOS = Duration.ofMillis(50).toNanos();

  private static final Duration AFTER_FAILURE = Duration.ofSeconds(1);

  private final ScheduledThreadPoolExecutor threads =
      new ScheduledThreadPoolExecutor(
          MIN_THREADS,
          Thread.ofPlatform().name("osd-sets-", 0).daemon().factory(),
          new ThreadPoolExecutor.DiscardPolicy());
  private final Map<Loop, Long> runningSince = new ConcurrentHashMap<>();
  private boolean isSizing;

  MaintenanceScheduler() {
    threads.setRemoveOnCancelPolicy(true);
    threads.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  /**
   * Creates a loop, which starts with its first {@link Loop#wake}.
   *
   * @param step returns the pause before the next step
   * @param onEnd runs once after the last step, on the scheduler
   */
  synchronized Loop loop(Supplier<Duration> step, Runnable onEnd) {
    if (!isSizing) {
      isSizing = true;
      Thread.ofPlatform().name("osd-sets-sizer").daemon().start(this::resize);
    }
    return new Loop(step, onEnd);
  }

  /** Doubles the threads while all are blocked, because one dead peer blocks many sets at once. */
  private void resize() {
    while (!threads.isShutdown()) {
      LockSupport.parkNanos(BLOCKED_NANOS);
      long now = System.nanoTime();
      long blocked = runningSince.values().stream().filter(at -> now - at > BLOCKED_NANOS).count();
      threads.setCorePoolSize(MIN_THREADS + 2 * (int) blocked);
    }
  }

  /** Repeats a step. Its steps never overlap, and each sees the effects of the one before. */
  final class Loop {
    private final Supplier<Duration> step;
    private final Runnable onEnd;
    private final CountDownLatch ended = new CountDownLatch(1);

    private @Nullable Future<?> next;
    private boolean isRunning;
    private boolean isWoken;
    private boolean isStopped;

    private Loop(Supplier<Duration> step, Runnable onEnd) {
      this.step = step;
      this.onEnd = onEnd;
    }

    /** Ends the current pause, or skips the one after the running step. */
    synchronized void wake() {
      if (!isWoken && !isRunning && !isStopped) {
        schedule(Duration.ZERO);
      }
      isWoken = true;
    }

    private void schedule(Duration pause) {
      if (next != null) {
        next.cancel(false);
      }
      next = threads.schedule(this::run, pause.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void run() {
      synchronized (this) {
        if (isRunning || isStopped) {
          return;
        }
        isRunning = true;
        isWoken = false;
      }
      Duration pause = monitored(step);
      synchronized (this) {
        isRunning = false;
        if (!isStopped) {
          schedule(isWoken ? Duration.ZERO : pause);
          return;
        }
      }
      end();
    }

    private Duration monitored(Supplier<Duration> work) {
      runningSince.put(this, System.nanoTime());
      try {
        return work.get();
      } catch (RuntimeException | Error e) { // the executor would hide it
        LOG.error("event=maintenance-failed", e);
        return AFTER_FAILURE;
      } finally {
        runningSince.remove(this);
      }
    }

    /** Does not wait for the running step. */
    void stop() {
      boolean endsNow;
      synchronized (this) {
        endsNow = !isStopped && !isRunning;
        isStopped = true;
      }
      if (endsNow) {
        end();
      }
    }

    private void end() {
      threads.execute(
          () ->
              monitored(
                  () -> {
                    onEnd.run();
                    return Duration.ZERO;
                  }));
      ended.countDown();
    }

    synchronized boolean isStopped() {
      return isStopped;
    }

    /** Returns whether the last step of a stopped loop has ended within the time. */
    boolean awaitEnd(Duration limit) throws InterruptedException {
      return ended.await(limit.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  /** Interrupts no step, because that would close the files that it uses. */
  @Override
  public void close() {
    threads.shutdown();
  }
}
