package io.troupe.bench.engine;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchPassTimer;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/** Runs the same gets and scans against any store. */
final class GetAndScanWorkload {
  private static final int MAX_GETS = 500_000;

  private final LookupBenchStore lookup;
  private final int records;
  private final Duration limit;

  GetAndScanWorkload(LookupBenchStore lookup, int records, Duration limit) {
    this.lookup = lookup;
    this.records = records;
    this.limit = limit;
  }

  List<BenchMeasurement> gets() {
    Random random = new Random(11);
    BenchPassTimer watch = new BenchPassTimer(MAX_GETS, limit);
    while (watch.shouldContinue()) {
      byte[] key = BenchRecordGenerator.key(random.nextInt(records));
      watch.start();
      var found = lookup.get(key);
      watch.stop();
      DataMismatchException.throwUnless(
          found.filter(v -> BenchRecordGenerator.matches(key, v)).isPresent(),
          "a written record is missing or has the wrong value");
    }
    return List.of(
        new BenchMeasurement("", MeasurementUnit.OPERATIONS, watch.perSecond()),
        new BenchMeasurement("p50", MeasurementUnit.MICROSECONDS, watch.microsAt(0.5)),
        new BenchMeasurement("p99", MeasurementUnit.MICROSECONDS, watch.microsAt(0.99)));
  }

  List<BenchMeasurement> scan() {
    int[] count = new int[1];
    long start = System.nanoTime();
    lookup.scan(
        (key, value) -> {
          DataMismatchException.throwUnless(
              BenchRecordGenerator.matches(key, value), "a value does not match its key");
          count[0]++;
        });
    double seconds = (System.nanoTime() - start) / 1e9;
    DataMismatchException.throwUnless(
        count[0] == records, count[0] + " records of " + records + " were found");
    return List.of(new BenchMeasurement("", MeasurementUnit.RECORDS, records / seconds));
  }
}
