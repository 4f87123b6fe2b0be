package io.troupe.bench.engines;

import io.troupe.bench.report.MeasurementUnit;
import java.util.SplittableRandom;

/** Lists directories of three sizes, each with all of its values. */
final class RangeScanWorkload implements EngineWorkload {
  @Override
  public void run(EngineBenchConfig setup, MeasurementWriter measurements) throws Exception {
    BenchDataSet data = new BenchDataSet(setup.records());
    try (BenchKeyValueStore engine = setup.open()) {
      engine.awaitIdle();
      verify(engine, data, data.small);
      verify(engine, data, data.middle);
      verify(engine, data, data.big);
      measure(setup, measurements, engine, data.small);
      measure(setup, measurements, engine, data.middle);
      measure(setup, measurements, engine, data.big);
    }
  }

  private static void verify(
      BenchKeyValueStore engine, BenchDataSet data, BenchDataSet.DirectoryGroup all)
      throws Exception {
    for (int i = 0; i < all.count(); i += Math.max(1, all.count() / 100)) {
      RangeScanResultVerifier scanVerifier = RangeScanResultVerifier.ordered();
      scan(engine, all, i, scanVerifier);
      scanVerifier.expect("directory " + i + " of " + all.size(), all.size(), data.sumOf(all, i));
    }
  }

  private static void scan(
      BenchKeyValueStore engine,
      BenchDataSet.DirectoryGroup all,
      int directoryIndex,
      RangeScanResultVerifier scanVerifier)
      throws Exception {
    byte[] prefix = BenchDataSet.prefix(all.firstDirectory() + directoryIndex);
    engine.scan(prefix, KeyValueGenerator.prefixEnd(prefix), scanVerifier);
  }

  private static void measure(
      EngineBenchConfig setup,
      MeasurementWriter measurements,
      BenchKeyValueStore engine,
      BenchDataSet.DirectoryGroup all)
      throws Exception {
    double unused = rate(engine, all, setup.nanos(0.7));
    measurements.add(
        "scan of " + label(all.size()) + " entries",
        MeasurementUnit.ENTRIES,
        rate(engine, all, setup.nanos(1)));
  }

  private static String label(int size) {
    return size == 100_000 ? "100k" : String.valueOf(size);
  }

  private static double rate(BenchKeyValueStore engine, BenchDataSet.DirectoryGroup all, long nanos)
      throws Exception {
    SplittableRandom random = new SplittableRandom(all.size());
    return TimedParallelRunner.run(
        1,
        nanos,
        (thread, deadline) -> {
          RangeScanResultVerifier scanVerifier = RangeScanResultVerifier.unordered();
          long entries = 0;
          do {
            scan(engine, all, random.nextInt(all.count()), scanVerifier);
            entries += all.size();
          } while (System.nanoTime() < deadline);
          scanVerifier.expectCount("scans", entries);
          return entries;
        });
  }
}
