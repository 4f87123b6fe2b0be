package io.troupe.bench.engines;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreOptions;
import io.troupe.lsm.StoreStats;
import io.troupe.lsm.WriteBatch;
import java.io.IOException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Adapts Troupe's LSM engine. */
record LsmBenchAdapter(Store store, Index index, Durability durability)
    implements BenchKeyValueStore {
  private static final int MIB = 1 << 20;
  private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  static BenchKeyValueStore open(EngineBenchConfig setup) throws IOException {
    StoreOptions options =
        new StoreOptions(
            64 * MIB,
            setup.memtableBytes(),
            64L * MIB,
            EngineBenchConfig.CACHE_BYTES,
            1024,
            16L * MIB,
            64L * MIB);
    Store store = Store.open(setup.directory(), options);
    return new LsmBenchAdapter(
        store, store.index("bench"), setup.sync() ? Durability.SYNC : Durability.OS);
  }

  @Override
  public void write(BenchWriteBatch batch) {
    store.commitAndWait(writes(batch), durability);
  }

  @Override
  public CompletionStage<Long> submit(BenchWriteBatch batch) {
    return store.commit(writes(batch), durability);
  }

  private WriteBatch writes(BenchWriteBatch batch) {
    WriteBatch writes = new WriteBatch();
    for (BenchWriteBatch.Operation o : batch.operations()) {
      if (o.value() == null) {
        writes.delete(index, o.key());
      } else {
        writes.put(index, o.key(), o.value());
      }
    }
    return writes;
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return store.get(index, key).orElse(null);
  }

  @Override
  public void scan(byte[] from, byte[] to, Visitor visitor) {
    try (Cursor cursor = store.cursor(index, KeyRange.between(from, to))) {
      while (cursor.next()) {
        visitor.accept(cursor.key(), cursor.value());
      }
    }
  }

  /**
   * Waits until there has been no background I/O for a while, since the store has no idle signal.
   */
  @Override
  public void awaitIdle() {
    long before = -1;
    long since = System.nanoTime();
    while (true) {
      StoreStats now = store.stats();
      long written = now.flushedBytes() + now.compactionReadBytes() + now.compactionWrittenBytes();
      if (written != before || now.frozenMemtables() > 0) {
        before = written;
        since = System.nanoTime();
      } else if (System.nanoTime() - since > QUIET_NANOS) {
        return;
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  @Override
  public void close() {
    store.close();
  }
}
