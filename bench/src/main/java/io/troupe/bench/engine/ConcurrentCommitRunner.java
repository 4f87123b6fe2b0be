package io.troupe.bench.engine;

import io.troupe.bench.report.Measurement;
import io.troupe.bench.report.MeasurementUnit;
import io.troupe.bench.report.Stopwatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Measures commits from several concurrent threads. */
final class ConcurrentCommitRunner {
  private static final int MAX_OPERATIONS = 1_000_000;

  interface Commit {
    void run() throws Exception;
  }

  private ConcurrentCommitRunner() {}

  static List<Measurement> run(int threads, int maxOperations, Duration limit, Commit commit)
      throws Exception {
    try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
      List<Future<Stopwatch>> running = new ArrayList<>();
      for (int i = 0; i < threads; i++) {
        running.add(
            pool.submit(
                () -> {
                  Stopwatch watch =
                      new Stopwatch(Math.min(MAX_OPERATIONS, maxOperations / threads), limit);
                  while (watch.shouldContinue()) {
                    watch.start();
                    commit.run();
                    watch.stop();
                  }
                  return watch;
                }));
      }
      double rate = 0;
      List<Double> medians = new ArrayList<>();
      for (Future<Stopwatch> r : running) {
        rate += r.get().perSecond();
        medians.add(r.get().microsAt(0.5));
      }
      medians.sort(Double::compare);
      return List.of(
          new Measurement("", MeasurementUnit.COMMITS, rate),
          new Measurement("p50", MeasurementUnit.MICROSECONDS, medians.get(threads / 2)));
    }
  }
}
