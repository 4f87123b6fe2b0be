package io.troupe.bench.engines;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Runs a task on several threads until a deadline, and measures until the last one finishes. */
final class TimedParallelRunner {
  /** The task of one thread. */
  interface Worker {
    /** Returns how many operations it has done. */
    long run(int thread, long deadline) throws Exception;
  }

  private TimedParallelRunner() {}

  /** Returns the total operations per second. */
  static double run(int threads, long nanos, Worker worker) throws Exception {
    try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
      long startNanos = System.nanoTime();
      List<Future<Long>> running = new ArrayList<>();
      for (int t = 0; t < threads; t++) {
        int thread = t;
        running.add(pool.submit(() -> worker.run(thread, startNanos + nanos)));
      }
      long operations = 0;
      for (Future<Long> r : running) {
        operations += r.get();
      }
      return operations * 1e9 / (System.nanoTime() - startNanos);
    }
  }
}
