package io.troupe.bench.engines;

import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import java.util.SplittableRandom;

/** Measures the cost of a get, a scanned entry and an append at one data set size. */
final class DataSetScalingWorkload implements EngineWorkload {
  private static final long JOURNAL = 1L << 40;
  private static final int BATCH = 10;
  private static final int RECORDS_PER_WARM_UP_GET = 100;

  static final String GET = "get";
  static final String SCAN = "scan, an entry";
  static final String APPEND = "append, a record";

  @Override
  public void run(EngineBenchConfig setup, MeasurementWriter measurements) throws Exception {
    BenchDataSet data = new BenchDataSet(setup.records());
    JournalEventGenerator journal = new JournalEventGenerator();
    try (BenchKeyValueStore engine = setup.open()) {
      engine.awaitIdle();
      // By count, because an engine may load each part of its indices and filters at the first use.
      SplittableRandom random = new SplittableRandom(1);
      for (long left = data.records / RECORDS_PER_WARM_UP_GET; left > 0; left--) {
        get(engine, data, random);
      }
      measure(setup, measurements, GET, (t, end) -> gets(engine, data, end));
      measure(setup, measurements, SCAN, (t, end) -> scans(engine, data, end));
      measure(setup, measurements, APPEND, (t, end) -> appends(engine, journal, end));
    }
  }

  private static void measure(
      EngineBenchConfig setup,
      MeasurementWriter measurements,
      String name,
      TimedParallelRunner.Worker worker)
      throws Exception {
    double unused = TimedParallelRunner.run(1, setup.nanos(2), worker);
    measurements.add(
        name,
        MeasurementUnit.MICROSECONDS,
        1e6 / TimedParallelRunner.run(1, setup.nanos(1), worker));
  }

  private static long gets(BenchKeyValueStore engine, BenchDataSet data, long deadline)
      throws Exception {
    SplittableRandom random = new SplittableRandom(deadline);
    long done = 0;
    for (; System.nanoTime() < deadline; done++) {
      get(engine, data, random);
    }
    return done;
  }

  private static void get(BenchKeyValueStore engine, BenchDataSet data, SplittableRandom random)
      throws Exception {
    long number = random.nextLong(data.records);
    byte[] value = engine.get(data.key(number));
    DataMismatchException.throwUnless(
        value != null && KeyValueGenerator.sum(value) == KeyValueGenerator.sumOf(number),
        "a written record is missing from the store");
  }

  private static long scans(BenchKeyValueStore engine, BenchDataSet data, long deadline)
      throws Exception {
    SplittableRandom random = new SplittableRandom(deadline);
    RangeScanResultVerifier scanVerifier = RangeScanResultVerifier.unordered();
    long entries = 0;
    while (System.nanoTime() < deadline) {
      long directory = data.middle.firstDirectory() + random.nextInt(data.middle.count());
      byte[] prefix = BenchDataSet.prefix(directory);
      engine.scan(prefix, KeyValueGenerator.prefixEnd(prefix), scanVerifier);
      entries += data.middle.size();
    }
    scanVerifier.expectCount("scans", entries);
    return entries;
  }

  private static long appends(
      BenchKeyValueStore engine, JournalEventGenerator journal, long deadline) throws Exception {
    long first = System.nanoTime();
    long done = 0;
    for (; System.nanoTime() < deadline; done += BATCH) {
      engine.write(journal.batch(JOURNAL, first + done, BATCH));
    }
    return done;
  }
}
