package io.troupe.bench.engines;

import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;

/**
 * Measures opening the store of a killed process, with 64 MiB of synced log. Another store is
 * opened and closed first, to keep class loading out of the measurement.
 */
final class CrashRecoveryWorkload implements EngineWorkload {
  static final int BATCH = 100;
  private static final long EVENTS = 240_000;
  private static final long MEMTABLE_BYTES = 128L << 20;

  static EngineBenchConfig crashedStore(EngineBenchConfig setup) {
    return setup.synced().memtable(MEMTABLE_BYTES).in("left");
  }

  static long events(EngineBenchConfig setup) {
    long events = Math.min(EVENTS, setup.records());
    return events - events % BATCH;
  }

  /** Fills the store, and waits to be killed. */
  static void fill(EngineBenchConfig setup, MeasurementWriter measurements) throws Exception {
    BenchKeyValueStore engine = crashedStore(setup).open();
    JournalEventGenerator journal = new JournalEventGenerator();
    for (long n = 0; n < events(setup); n += BATCH) {
      engine.write(journal.batch(entity(n), n, BATCH));
    }
    measurements.ready();
    // EOF means that the parent has exited without killing this process.
    while (System.in.read() >= 0) {}
  }

  private static long entity(long number) {
    return number / BATCH % 1_000;
  }

  @Override
  public void run(EngineBenchConfig setup, MeasurementWriter measurements) throws Exception {
    try (BenchKeyValueStore other = setup.synced().memtable(MEMTABLE_BYTES).in("other").open()) {
      other.write(
          new BenchWriteBatch().put(JournalEventGenerator.key(0, 0), KeyValueGenerator.value(0)));
      DataMismatchException.throwUnless(
          other.get(JournalEventGenerator.key(0, 0)) != null,
          "a written record is missing from the store");
    }
    long events = events(setup);
    long startNanos = System.nanoTime();
    try (BenchKeyValueStore engine = crashedStore(setup).open()) {
      boolean lastEventFound =
          engine.get(JournalEventGenerator.key(entity(events - 1), events - 1)) != null;
      double seconds = (System.nanoTime() - startNanos) / 1e9;
      DataMismatchException.throwUnless(
          lastEventFound, "the last synced event is missing after crash recovery");
      measurements.add("open after a kill", MeasurementUnit.SECONDS, seconds);
      long sum = 0;
      for (long n = 0; n < events; n++) {
        sum += JournalEventGenerator.sumOf(entity(n), n);
      }
      RangeScanResultVerifier all = RangeScanResultVerifier.ordered();
      engine.scan(new byte[] {0}, KeyValueGenerator.prefixEnd(new byte[0]), all);
      all.expect("after the kill", events, sum);
    }
  }
}
