package io.troupe.bench.engine;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchPassTimer;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Measures the engine's commits. Every key is written once, so the record count verifies the store.
 */
final class LsmCommitWorkload implements AutoCloseable {
  private static final String INDEX = "bench";
  private static final int MAX_COMMITS = 20_000;
  private static final int MAX_WINDOWED = 400_000;
  private static final long WAIT_SECONDS = 30;

  private final Path directory;
  private final AtomicLong next = new AtomicLong();
  private Store store;
  private Index index;

  private LsmCommitWorkload(Path directory, Store store) {
    this.directory = directory;
    this.store = store;
    this.index = store.index(INDEX);
  }

  static LsmCommitWorkload open(Path directory) throws IOException {
    return new LsmCommitWorkload(directory, Store.open(directory, StoreOptions.defaults()));
  }

  private WriteBatch batch(int records) {
    WriteBatch batch = new WriteBatch();
    for (int i = 0; i < records; i++) {
      long number = next.getAndIncrement();
      batch.put(index, BenchRecordGenerator.key(number), BenchRecordGenerator.value(number));
    }
    return batch;
  }

  private Future<Long> commit(WriteBatch batch) {
    return store.commit(batch, Durability.SYNC).toCompletableFuture();
  }

  private static void await(Future<Long> commit) throws Exception {
    commit.get(WAIT_SECONDS, TimeUnit.SECONDS);
  }

  List<BenchMeasurement> oneAtATime(int records, Duration limit) throws Exception {
    long first = next.get();
    BenchPassTimer watch = new BenchPassTimer(MAX_COMMITS, limit);
    while (watch.shouldContinue()) {
      WriteBatch batch = batch(records);
      watch.start();
      store.commitAndWait(batch, Durability.SYNC);
      watch.stop();
    }
    verifyFrom(first);
    return List.of(
        new BenchMeasurement("", MeasurementUnit.COMMITS, watch.perSecond()),
        new BenchMeasurement("p50", MeasurementUnit.MICROSECONDS, watch.microsAt(0.5)));
  }

  List<BenchMeasurement> threads(int threads, int records, Duration limit) throws Exception {
    long first = next.get();
    List<BenchMeasurement> measurements =
        ConcurrentCommitRunner.run(
            threads,
            threads * MAX_COMMITS,
            limit,
            () -> store.commitAndWait(batch(records), Durability.SYNC));
    verifyFrom(first);
    return measurements;
  }

  /** Keeps the given number of commits in flight from one thread. */
  List<BenchMeasurement> window(int commits, Duration limit) throws Exception {
    long first = next.get();
    Deque<Future<Long>> inFlight = new ArrayDeque<>(commits);
    long startNanos = System.nanoTime();
    long end = startNanos + limit.toNanos();
    while (next.get() - first < MAX_WINDOWED && System.nanoTime() < end) {
      if (inFlight.size() == commits) {
        await(inFlight.remove());
      }
      inFlight.add(commit(batch(1)));
    }
    for (Future<Long> f : inFlight) {
      await(f);
    }
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    verifyFrom(first);
    return List.of(
        new BenchMeasurement("", MeasurementUnit.COMMITS, (next.get() - first) / seconds));
  }

  private void verifyFrom(long first) {
    for (long number = first; number < next.get(); number += 97) {
      byte[] key = BenchRecordGenerator.key(number);
      DataMismatchException.throwUnless(
          store.get(index, key).filter(v -> BenchRecordGenerator.matches(key, v)).isPresent(),
          "record " + number + " is not in the store");
    }
  }

  /** Verifies that all acknowledged records exist after the store is reopened. */
  void verifyAll() throws IOException {
    store.close();
    store = Store.open(directory, StoreOptions.defaults());
    index = store.index(INDEX);
    long found = 0;
    try (Cursor cursor = store.cursor(index, KeyRange.all())) {
      while (cursor.next()) {
        DataMismatchException.throwUnless(
            BenchRecordGenerator.matches(cursor.key(), cursor.value()),
            "a value does not match its key");
        found++;
      }
    }
    DataMismatchException.throwUnless(
        found == next.get(), found + " records of " + next.get() + " were found");
  }

  @Override
  public void close() {
    store.close();
  }
}
