package io.troupe.sharding.security;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Runs a blocking task on its own thread, immediately and then every second. */
public final class Upkeep implements AutoCloseable {
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** The periodic task. */
  public interface Round {
    void run() throws InterruptedException;
  }

  private final CountDownLatch closed = new CountDownLatch(1);
  private final Thread thread;
  private final Duration endLimit;

  /**
   * Creates the thread without starting it.
   *
   * @param endLimit how long {@link #close} waits for a running task
   */
  public Upkeep(String name, Round round, Duration endLimit) {
    this.thread = Thread.ofPlatform().daemon().name(name).unstarted(() -> run(round));
    this.endLimit = endLimit;
  }

  public void start() {
    thread.start();
  }

  private void run(Round round) {
    try {
      do {
        round.run();
      } while (!closed.await(PAUSE.toMillis(), TimeUnit.MILLISECONDS));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    closed.countDown();
    try {
      var unused = thread.join(endLimit);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
