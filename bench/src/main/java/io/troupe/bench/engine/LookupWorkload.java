package io.troupe.bench.engine;

import io.troupe.bench.report.Measurement;
import io.troupe.bench.report.MeasurementUnit;
import io.troupe.bench.report.Stopwatch;
import io.troupe.bench.report.VerificationException;
import java.time.Duration;
import java.util.List;
import java.util.Random;

/** Runs the same gets and scans against any store. */
final class LookupWorkload {
  private static final int MAX_GETS = 500_000;

  private final LookupBenchTarget lookup;
  private final int records;
  private final Duration limit;

  LookupWorkload(LookupBenchTarget lookup, int records, Duration limit) {
    this.lookup = lookup;
    this.records = records;
    this.limit = limit;
  }

  List<Measurement> gets() {
    Random random = new Random(11);
    Stopwatch watch = new Stopwatch(MAX_GETS, limit);
    while (watch.shouldContinue()) {
      byte[] key = BenchRecordGenerator.key(random.nextInt(records));
      watch.start();
      var found = lookup.get(key);
      watch.stop();
      VerificationException.throwUnless(
          found.filter(v -> BenchRecordGenerator.matches(key, v)).isPresent(),
          "a written record is missing or has the wrong value");
    }
    return List.of(
        new Measurement("", MeasurementUnit.OPERATIONS, watch.perSecond()),
        new Measurement("p50", MeasurementUnit.MICROSECONDS, watch.microsAt(0.5)),
        new Measurement("p99", MeasurementUnit.MICROSECONDS, watch.microsAt(0.99)));
  }

  List<Measurement> scan() {
    int[] count = new int[1];
    long start = System.nanoTime();
    lookup.scan(
        (key, value) -> {
          VerificationException.throwUnless(
              BenchRecordGenerator.matches(key, value), "a value does not match its key");
          count[0]++;
        });
    double seconds = (System.nanoTime() - start) / 1e9;
    VerificationException.throwUnless(
        count[0] == records, count[0] + " records of " + records + " were found");
    return List.of(new Measurement("", MeasurementUnit.RECORDS, records / seconds));
  }
}
