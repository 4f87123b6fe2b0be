package io.troupe.testkit;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Polls for a condition that other threads or processes establish. The sleep between polls grows
 * from a few milliseconds to 100 ms, which leaves the CPU to them.
 */
public final class TestConditionPoller {
  private static final long FIRST_PAUSE_NANOS = 2_000_000;
  private static final long MAX_PAUSE_NANOS = 100_000_000;

  /** The awaited condition. An exception counts as not yet satisfied. */
  @FunctionalInterface
  public interface Condition {
    boolean holds() throws Exception;
  }

  private TestConditionPoller() {}

  /**
   * Returns as soon as the condition holds.
   *
   * @param what describes the condition in the failure message
   * @throws AssertionError on timeout, with the condition's last exception as its cause
   */
  public static void holds(String what, Duration limit, Condition condition) {
    long startNanos = System.nanoTime();
    for (long pause = FIRST_PAUSE_NANOS; ; pause = Math.min(pause * 5 / 4, MAX_PAUSE_NANOS)) {
      Exception last = null;
      try {
        if (condition.holds()) {
          return;
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new AssertionError("interrupted while waiting: " + what, e);
      } catch (Exception e) {
        last = e;
      }
      if (System.nanoTime() - startNanos > limit.toNanos()) {
        throw new AssertionError(
            "condition not met within " + limit.toMillis() + " ms: " + what, last);
      }
      LockSupport.parkNanos(pause);
    }
  }
}
