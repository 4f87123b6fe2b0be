package io.troupe.bench.engines;

import io.troupe.bench.report.BenchTempDirectory;
import io.troupe.bench.report.MeasurementUnit;
import java.util.concurrent.atomic.AtomicLongArray;

/** Measures journal writers that each append to their own entity and wait for every batch. */
final class JournalAppendWorkload implements EngineWorkload {
  /** The capacity of the baseline log. */
  private static final long MAX_EVENTS = 1_500_000;

  private final boolean sync;
  private final int[] threadCounts;

  JournalAppendWorkload(boolean sync, int... threadCounts) {
    this.sync = sync;
    this.threadCounts = threadCounts;
  }

  @Override
  public void run(EngineBenchConfig setup, MeasurementWriter measurements) throws Exception {
    EngineBenchConfig workloadConfig = sync ? setup.synced() : setup;
    JournalEventGenerator journal = new JournalEventGenerator();
    measure(workloadConfig, journal, 1, 1, workloadConfig.nanos(0.4));
    measure(workloadConfig, journal, 1, 100, workloadConfig.nanos(0.4));
    for (int threads : threadCounts) {
      for (int batch : new int[] {1, 10, 100}) {
        double rate = measure(workloadConfig, journal, threads, batch, workloadConfig.nanos(1));
        measurements.add(name(threads, batch), MeasurementUnit.EVENTS, rate);
      }
    }
  }

  private String name(int threads, int batch) {
    return (sync ? "append, sync, " : "append, buffered, ") + threads + " x " + batch;
  }

  private static double measure(
      EngineBenchConfig setup, JournalEventGenerator journal, int threads, int batch, long nanos)
      throws Exception {
    AtomicLongArray written = new AtomicLongArray(threads);
    EngineBenchConfig workloadConfig = setup.in("append");
    try (BenchKeyValueStore engine = workloadConfig.open()) {
      double rate =
          TimedParallelRunner.run(
              threads,
              nanos,
              (thread, deadline) -> {
                long next = 0;
                while (System.nanoTime() < deadline && next < MAX_EVENTS / threads) {
                  engine.write(journal.batch(thread, next, batch));
                  next += batch;
                }
                written.set(thread, next);
                return next;
              });
      verify(engine, setup.engine() == BenchEngineKind.LOG, written);
      return rate;
    } finally {
      BenchTempDirectory.delete(workloadConfig.directory());
    }
  }

  private static void verify(BenchKeyValueStore engine, boolean unordered, AtomicLongArray written)
      throws Exception {
    long count = 0;
    long sum = 0;
    for (int entity = 0; entity < written.length(); entity++) {
      count += written.get(entity);
      for (long n = 0; n < written.get(entity); n++) {
        sum += JournalEventGenerator.sumOf(entity, n);
      }
    }
    RangeScanResultVerifier all =
        unordered ? RangeScanResultVerifier.unordered() : RangeScanResultVerifier.ordered();
    engine.scan(new byte[] {0}, KeyValueGenerator.prefixEnd(new byte[0]), all);
    all.expect("append", count, sum);
  }
}
