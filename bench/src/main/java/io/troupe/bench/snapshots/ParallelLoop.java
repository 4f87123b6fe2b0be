package io.troupe.bench.snapshots;

import java.io.IOException;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/** Runs the steps of a preparation on a few threads. */
final class ParallelLoop {
  private static final int THREADS = 4;

  private ParallelLoop() {}

  /** One step. */
  interface Step {
    void run(int index) throws IOException, InterruptedException;
  }

  /** Runs the steps from 0 up to the count, and stops at the first failure. */
  static void run(int count, Step step) throws IOException, InterruptedException {
    AtomicInteger next = new AtomicInteger();
    Callable<Boolean> worker =
        () -> {
          try {
            for (int i = next.getAndIncrement(); i < count; i = next.getAndIncrement()) {
              step.run(i);
            }
            return true;
          } finally {
            next.set(count);
          }
        };
    try (ExecutorService threads = Executors.newFixedThreadPool(THREADS)) {
      for (Future<Boolean> result : threads.invokeAll(Collections.nCopies(THREADS, worker))) {
        result.get();
      }
    } catch (ExecutionException e) {
      throw new IOException(String.valueOf(e.getCause()), e);
    }
  }
}
