package io.troupe.bench.engines;

import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import java.util.SplittableRandom;
import org.HdrHistogram.Histogram;

/**
 * Two threads alternate reads and single-record writes on the data set. Half of the writes replace
 * a record, and the others insert one.
 */
final class MixedReadWriteWorkload implements EngineWorkload {
  private static final int THREADS = 2;

  /**
   * The warm-up compiles the code and fills the caches. The measured phase spans several flushes
   * and compactions, so that tail latencies reflect the steady state.
   */
  private static final double WARM_UP_SHARE = 10;

  private static final double MEASURED_SHARE = 40;
  private static final long ADDED_APART = 1L << 32;
  private static final int DIGITS = 3;

  /** One thread's inserts and its latencies in nanoseconds. */
  private static final class ThreadStats {
    final Histogram reads = new Histogram(DIGITS);
    final Histogram writes = new Histogram(DIGITS);
    final long firstAdded;
    long added;

    ThreadStats(BenchDataSet data, int thread) {
      this.firstAdded = data.records + thread * ADDED_APART;
    }
  }

  @Override
  public void run(EngineBenchConfig setup, MeasurementWriter measurements) throws Exception {
    BenchDataSet data = new BenchDataSet(setup.records());
    try (BenchKeyValueStore engine = setup.open()) {
      engine.awaitIdle();
      ThreadStats[] perThread = {new ThreadStats(data, 0), new ThreadStats(data, 1)};
      double unused =
          TimedParallelRunner.run(
              THREADS, setup.nanos(WARM_UP_SHARE), (t, e) -> mix(engine, data, perThread[t], e));
      for (ThreadStats h : perThread) {
        h.reads.reset();
        h.writes.reset();
      }
      double rate =
          TimedParallelRunner.run(
              THREADS, setup.nanos(MEASURED_SHARE), (t, e) -> mix(engine, data, perThread[t], e));
      measurements.add("mixed", MeasurementUnit.OPERATIONS, rate);
      perThread[0].reads.add(perThread[1].reads);
      perThread[0].writes.add(perThread[1].writes);
      reportLatency(measurements, "mixed, read", perThread[0].reads);
      reportLatency(measurements, "mixed, write", perThread[0].writes);
      for (ThreadStats h : perThread) {
        verify(engine, data, h);
      }
    }
  }

  private static long mix(
      BenchKeyValueStore engine, BenchDataSet data, ThreadStats threadStats, long deadline)
      throws Exception {
    SplittableRandom random = new SplittableRandom(threadStats.firstAdded + threadStats.added);
    long done = 0;
    long before = System.nanoTime();
    for (; before < deadline; done++) {
      if ((done & 1) == 0) {
        long number = random.nextLong(data.records);
        byte[] key = data.key(number);
        before = System.nanoTime();
        byte[] value = engine.get(key);
        threadStats.reads.recordValue(System.nanoTime() - before);
        DataMismatchException.throwUnless(
            value != null && KeyValueGenerator.sum(value) == KeyValueGenerator.sumOf(number),
            "a written record is missing from the store");
      } else {
        long number =
            (done & 2) == 0
                ? random.nextLong(data.records)
                : threadStats.firstAdded + threadStats.added++;
        BenchWriteBatch batch =
            new BenchWriteBatch().put(data.key(number), KeyValueGenerator.value(number));
        before = System.nanoTime();
        engine.write(batch);
        threadStats.writes.recordValue(System.nanoTime() - before);
      }
    }
    return done;
  }

  private static void reportLatency(MeasurementWriter measurements, String name, Histogram nanos) {
    measurements.add(
        name + ", p50", MeasurementUnit.MICROSECONDS, nanos.getValueAtPercentile(50) / 1e3);
    measurements.add(
        name + ", p99", MeasurementUnit.MICROSECONDS, nanos.getValueAtPercentile(99) / 1e3);
    measurements.add(
        name + ", p99.9", MeasurementUnit.MICROSECONDS, nanos.getValueAtPercentile(99.9) / 1e3);
    measurements.add(name + ", longest", MeasurementUnit.MICROSECONDS, nanos.getMaxValue() / 1e3);
  }

  private static void verify(BenchKeyValueStore engine, BenchDataSet data, ThreadStats threadStats)
      throws Exception {
    for (long i = threadStats.firstAdded; i < threadStats.firstAdded + threadStats.added; i++) {
      byte[] value = engine.get(data.key(i));
      DataMismatchException.throwUnless(
          value != null && KeyValueGenerator.sum(value) == KeyValueGenerator.sumOf(i),
          "a record added during the run is missing from the store");
    }
  }
}
