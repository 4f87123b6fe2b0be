package io.troupe.sharding.security;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Runs a blocking task on its own thread, immediately and then every second. */
public final class PeriodicTaskThread implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  /** The periodic task. */
  public interface Task {
    void run() throws InterruptedException;
  }

  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread;
  private final Duration closeTimeout;

  /**
   * Creates the thread without starting it.
   *
   * @param closeTimeout how long {@link #close} waits for a running task
   */
  public PeriodicTaskThread(String name, Task task, Duration closeTimeout) {
    this.thread = Thread.ofPlatform().daemon().name(name).unstarted(() -> run(task));
    this.closeTimeout = closeTimeout;
  }

  public void start() {
    thread.start();
  }

  private void run(Task task) {
    try {
      do {
        task.run();
      } while (!closed.await(INTERVAL.toMillis(), TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    closed.countDown();
    try {
      var unused = thread.join(closeTimeout);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
