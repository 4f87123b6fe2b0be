package io.troupe.bench.engine;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchPassTimer;
import io.troupe.bench.report.MeasurementUnit;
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

  static List<BenchMeasurement> run(int threads, int maxOperations, Duration limit, Commit commit)
      throws Exception {
    try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
      List<Future<BenchPassTimer>> running = new ArrayList<>();
      for (int i = 0; i < threads; i++) {
        running.add(
            pool.submit(
                () -> {
                  BenchPassTimer watch =
                      new BenchPassTimer(Math.min(MAX_OPERATIONS, maxOperations / threads), limit);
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
      for (Future<BenchPassTimer> r : running) {
        rate += r.get().perSecond();
        medians.add(r.get().microsAt(0.5));
      }
      medians.sort(Double::compare);
      return List.of(
          new BenchMeasurement("", MeasurementUnit.COMMITS, rate),
          new BenchMeasurement("p50", MeasurementUnit.MICROSECONDS, medians.get(threads / 2)));
    }
  }
}
