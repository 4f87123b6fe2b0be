package io.troupe.bench.engines;

import io.troupe.bench.report.MeasurementUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletionStage;

/**
 * Loads the data set in shuffled order, and measures until the engine's background work is done.
 */
final class BulkLoadWorkload implements EngineWorkload {
  private static final int BATCH = 1_000;
  private static final int IN_FLIGHT = 8;

  @Override
  public void run(EngineBenchConfig setup, MeasurementWriter measurements) throws Exception {
    BenchDataSet data = new BenchDataSet(setup.records());
    double cpu = ProcessResourceUsage.cpuSeconds();
    long written = ProcessResourceUsage.writtenBytes();
    long startNanos = System.nanoTime();
    try (BenchKeyValueStore engine = setup.open()) {
      put(engine, data);
      engine.awaitIdle();
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      measurements.add("load until at rest", MeasurementUnit.RECORDS, data.records / seconds);
      measurements.add(
          "load, processor time", MeasurementUnit.SECONDS, ProcessResourceUsage.cpuSeconds() - cpu);
      measurements.add(
          "load, written",
          MeasurementUnit.SPACE,
          (ProcessResourceUsage.writtenBytes() - written) / DiskUsageSampler.MIB);
      verify(engine, data);
    }
    measurements.add(
        "load, space after close", MeasurementUnit.SPACE, DiskUsageSampler.mib(setup.directory()));
  }

  private static void put(BenchKeyValueStore engine, BenchDataSet data) throws Exception {
    Deque<CompletionStage<?>> inFlight = new ArrayDeque<>();
    for (long i = 0; i < data.records; ) {
      BenchWriteBatch batch = new BenchWriteBatch();
      for (long end = Math.min(data.records, i + BATCH); i < end; i++) {
        long record = data.shuffled(i);
        batch.put(data.key(record), KeyValueGenerator.value(record));
      }
      if (inFlight.size() == IN_FLIGHT) {
        Object unused = inFlight.remove().toCompletableFuture().join();
      }
      inFlight.add(engine.submit(batch));
    }
    for (CompletionStage<?> f : inFlight) {
      Object unused = f.toCompletableFuture().join();
    }
  }

  private static void verify(BenchKeyValueStore engine, BenchDataSet data) throws Exception {
    long sum = 0;
    for (long i = 0; i < data.records; i++) {
      sum += KeyValueGenerator.sumOf(i);
    }
    RangeScanResultVerifier all = RangeScanResultVerifier.ordered();
    engine.scan(new byte[] {0}, KeyValueGenerator.prefixEnd(new byte[0]), all);
    all.expect("load", data.records, sum);
  }
}
