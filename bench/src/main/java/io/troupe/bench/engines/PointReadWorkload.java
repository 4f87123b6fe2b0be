package io.troupe.bench.engines;

import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import java.util.SplittableRandom;

/** Measures gets of a hot 1 % of the data set, of uniformly chosen keys, and of missing keys. */
final class PointReadWorkload implements EngineWorkload {
  /** Chooses the record for the next get. */
  private interface KeyDistribution {
    long of(BenchDataSet data, SplittableRandom random);
  }

  private static final int HOT_SHARE = 100;
  private static final int OPS_PER_CLOCK_CHECK = 64;
  private static final int[] THREADS = {1, 2};

  @Override
  public void run(EngineBenchConfig setup, MeasurementWriter measurements) throws Exception {
    BenchDataSet data = new BenchDataSet(setup.records());
    try (BenchKeyValueStore engine = setup.open()) {
      engine.awaitIdle();
      warmUp(setup, engine, data);
      hits(setup, measurements, engine, "hot", data, PointReadWorkload::hot);
      hits(setup, measurements, engine, "uniform", data, (d, r) -> r.nextLong(d.records));
      for (int threads : THREADS) {
        measure(setup, measurements, "miss", threads, (t, end) -> misses(engine, data, t, end));
      }
    }
  }

  /** Runs one long warm-up for the JIT compiler, besides the short one before each measurement. */
  private static void warmUp(EngineBenchConfig setup, BenchKeyValueStore engine, BenchDataSet data)
      throws Exception {
    KeyDistribution any = (d, r) -> r.nextLong(d.records);
    double hits =
        TimedParallelRunner.run(1, setup.nanos(3), (t, end) -> hits(engine, data, any, t, end));
    double misses =
        TimedParallelRunner.run(1, setup.nanos(1), (t, end) -> misses(engine, data, t, end));
    DataMismatchException.throwUnless(hits > 0 && misses > 0, "nothing was read");
  }

  private static long hot(BenchDataSet data, SplittableRandom random) {
    long number = random.nextLong(data.records);
    return number - number % HOT_SHARE;
  }

  private static void hits(
      EngineBenchConfig setup,
      MeasurementWriter measurements,
      BenchKeyValueStore engine,
      String name,
      BenchDataSet data,
      KeyDistribution keyDistribution)
      throws Exception {
    for (int threads : THREADS) {
      measure(
          setup,
          measurements,
          name,
          threads,
          (t, end) -> hits(engine, data, keyDistribution, t, end));
    }
  }

  /** Warms up, and then measures the steady state. */
  private static void measure(
      EngineBenchConfig setup,
      MeasurementWriter measurements,
      String name,
      int threads,
      TimedParallelRunner.Worker worker)
      throws Exception {
    double unused = TimedParallelRunner.run(threads, setup.nanos(0.7), worker);
    measurements.add(
        "get, " + name + ", " + threads + (threads == 1 ? " thread" : " threads"),
        MeasurementUnit.OPERATIONS,
        TimedParallelRunner.run(threads, setup.nanos(1), worker));
  }

  private static long hits(
      BenchKeyValueStore engine,
      BenchDataSet data,
      KeyDistribution keyDistribution,
      int thread,
      long deadline)
      throws Exception {
    SplittableRandom random = new SplittableRandom(thread);
    long done = 0;
    for (; done % OPS_PER_CLOCK_CHECK != 0 || System.nanoTime() < deadline; done++) {
      long number = keyDistribution.of(data, random);
      byte[] value = engine.get(data.key(number));
      DataMismatchException.throwUnless(
          value != null && KeyValueGenerator.sum(value) == KeyValueGenerator.sumOf(number),
          "a written record is missing from the store");
    }
    return done;
  }

  private static long misses(
      BenchKeyValueStore engine, BenchDataSet data, int thread, long deadline) throws Exception {
    SplittableRandom random = new SplittableRandom(thread);
    long done = 0;
    for (; done % OPS_PER_CLOCK_CHECK != 0 || System.nanoTime() < deadline; done++) {
      byte[] value = engine.get(data.absentKey(random.nextLong(data.records)));
      DataMismatchException.throwUnless(value == null, "found a record that was never written");
    }
    return done;
  }
}
