package io.troupe.lsm;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Overlaps a task with a disk sync: call {@link #offer}, sync, then call {@link #finish}. If the
 * helper thread has not started the task by then, the caller runs it, so the caller never waits for
 * a wake-up. Holds one task at a time.
 */
final class FsyncOverlappingTaskRunner {

  /** Time to spin before parking. The helper usually finishes within the latency of a wake-up. */
  private static final long SPIN_NANOS = 30_000;

  private static final int IDLE = 0;
  private static final int OFFERED = 1;
  private static final int TAKEN = 2;
  private static final int DONE = 3;

  private final AtomicInteger state = new AtomicInteger(IDLE);
  private final @Nullable Thread thread;
  private volatile boolean stopped;
  private @Nullable Runnable work;
  private @Nullable Thread waiting;
  private @Nullable Throwable failure;

  private FsyncOverlappingTaskRunner(boolean threaded) {
    thread = threaded ? new Thread(this::run, "lsm-insert") : null;
    if (thread != null) {
      thread.setDaemon(true);
    }
  }

  /** Returns an instance without a thread: {@link #finish} runs the task. */
  static FsyncOverlappingTaskRunner inline() {
    return new FsyncOverlappingTaskRunner(false);
  }

  /** Returns an instance with a helper thread, which {@link #start} starts. */
  static FsyncOverlappingTaskRunner threaded() {
    return new FsyncOverlappingTaskRunner(true);
  }

  void start() {
    if (thread != null) {
      thread.start();
    }
  }

  /** Asks the helper thread to stop, and returns it for joining. */
  Optional<Thread> stop() {
    stopped = true;
    LockSupport.unpark(thread);
    return Optional.ofNullable(thread);
  }

  void offer(Runnable what) {
    work = what;
    waiting = Thread.currentThread();
    state.set(OFFERED);
    LockSupport.unpark(thread);
  }

  /** Runs or awaits the offered task. */
  void finish() {
    if (state.compareAndSet(OFFERED, IDLE)) {
      runTask();
      return;
    }
    long startNanos = System.nanoTime();
    while (state.get() != DONE && System.nanoTime() - startNanos < SPIN_NANOS) {
      Thread.onSpinWait();
    }
    boolean interrupted = false;
    while (state.get() != DONE) {
      LockSupport.park(this);
      interrupted |= Thread.interrupted(); // a set flag would make park return immediately
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    state.set(IDLE);
    Throwable failed = failure;
    if (failed != null) {
      failure = null;
      throw new IllegalStateException(
          "a task that ran during a log sync failed on " + thread, failed);
    }
  }

  private void run() {
    while (!stopped) {
      if (state.compareAndSet(OFFERED, TAKEN)) {
        Thread waiter = waiting;
        try {
          runTask();
        } catch (Throwable e) { // rethrown by the waiting thread
          failure = e;
        }
        state.set(DONE);
        LockSupport.unpark(waiter);
      } else {
        LockSupport.park(this);
      }
    }
  }

  private void runTask() {
    Runnable todo = work;
    if (todo != null) {
      work = null;
      todo.run();
    }
  }
}
