package io.troupe.node.it;

import io.troupe.testkit.TestSizeSelector;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Slows a background application down while its test waits for something else, such as the start of
 * a node, which would otherwise get half of the processors. The application runs at full speed
 * while the test waits for it and shortly afterwards, which is when tests inject their faults. With
 * {@code -Pfull} it always does. Thread-safe.
 */
final class WorkloadThrottle {
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration FAULT_WINDOW = Duration.ofMillis(500);

  private volatile boolean isAwaited;
  private volatile long fastUntilNanos = System.nanoTime();

  /** The application calls this between its steps. */
  void step() {
    if (!TestSizeSelector.isFull() && !isAwaited && System.nanoTime() - fastUntilNanos > 0) {
      LockSupport.parkNanos(PAUSE.toNanos());
    }
  }

  /** Runs a wait for the application's progress. */
  void atFullSpeed(Runnable wait) {
    isAwaited = true;
    try {
      wait.run();
    } finally {
      fastUntilNanos = System.nanoTime() + FAULT_WINDOW.toNanos();
      isAwaited = false;
    }
  }
}
