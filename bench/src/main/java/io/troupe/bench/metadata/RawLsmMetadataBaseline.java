package io.troupe.bench.metadata;

import io.troupe.bench.report.BenchMeasurement;
import io.troupe.bench.report.BenchPassTimer;
import io.troupe.bench.report.DataMismatchException;
import io.troupe.bench.report.MeasurementUnit;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.WriteBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The baseline for metadata operations. One thread syncs the records that a Volume would commit for
 * a batch of operations, and gets one record for a stat.
 */
final class RawLsmMetadataBaseline implements AutoCloseable {
  /** Inode, directory entry, the parent's inode, and a share of the event. */
  private static final int RECORDS = 4;

  private static final int KEY_BYTES = 32;
  private static final int VALUE_BYTES = 100;
  private static final int MAX_COMMITS = 20_000;
  private static final int MAX_GETS = 500_000;
  private static final long WAIT_SECONDS = 30;

  private final Store store;
  private final Index index;
  private long next;

  private RawLsmMetadataBaseline(Store store) {
    this.store = store;
    this.index = store.index("bench");
  }

  static RawLsmMetadataBaseline open(Path directory) throws IOException {
    return new RawLsmMetadataBaseline(Store.open(directory, StoreOptions.defaults()));
  }

  private static byte[] key(long number) {
    return ByteBuffer.allocate(KEY_BYTES).putLong(24, number).array();
  }

  List<BenchMeasurement> commits(int operations, Duration limit) throws Exception {
    BenchPassTimer watch = new BenchPassTimer(MAX_COMMITS, limit);
    while (watch.shouldContinue()) {
      WriteBatch batch = new WriteBatch();
      for (int i = 0; i < operations * RECORDS; i++) {
        batch.put(index, key(next), ByteBuffer.allocate(VALUE_BYTES).putLong(0, next).array());
        next++;
      }
      watch.start();
      long unused =
          store
              .commit(batch, Durability.SYNC)
              .toCompletableFuture()
              .get(WAIT_SECONDS, TimeUnit.SECONDS);
      watch.stop();
    }
    return List.of(
        new BenchMeasurement("", MeasurementUnit.OPERATIONS, watch.perSecond() * operations));
  }

  /** Gets recently committed records, like a stat of newly created files. */
  List<BenchMeasurement> gets(Duration limit) {
    BenchPassTimer watch = new BenchPassTimer(MAX_GETS, limit);
    while (watch.shouldContinue()) {
      long number = next - 1 - watch.count() % Math.min(next, 4_000);
      watch.start();
      byte[] value = store.get(index, key(number)).orElseGet(() -> new byte[Long.BYTES]);
      watch.stop();
      DataMismatchException.throwUnless(
          ByteBuffer.wrap(value).getLong() == number, "record " + number + " has a wrong value");
    }
    return List.of(new BenchMeasurement("", MeasurementUnit.OPERATIONS, watch.perSecond()));
  }

  @Override
  public void close() {
    store.close();
  }
}
