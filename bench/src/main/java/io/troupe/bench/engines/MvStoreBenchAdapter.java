package io.troupe.bench.engines;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.h2.mvstore.Cursor;
import org.h2.mvstore.MVMap;
import org.h2.mvstore.MVStore;
import org.h2.mvstore.type.ByteArrayDataType;
import org.jspecify.annotations.Nullable;

/**
 * Adapts H2's MVStore: a copy-on-write B-tree stored as chunks in one file. A commit writes the
 * changes of all threads, so a thread can share another thread's commit.
 */
final class MvStoreBenchAdapter implements BenchKeyValueStore {
  private final MVStore store;
  private final MVMap<byte[], byte[]> map;
  private final boolean sync;
  private final AtomicLong written = new AtomicLong();
  private final Object committing = new Object();
  private long committed;

  private MvStoreBenchAdapter(MVStore store, boolean sync) {
    this.store = store;
    this.sync = sync;
    this.map =
        store.openMap(
            "bench",
            new MVMap.Builder<byte[], byte[]>()
                .keyType(ByteArrayDataType.INSTANCE)
                .valueType(ByteArrayDataType.INSTANCE));
  }

  static BenchKeyValueStore open(EngineBenchConfig setup) {
    MVStore store =
        new MVStore.Builder()
            .fileName(setup.directory().resolve("data.mv").toString())
            .cacheSize((int) (EngineBenchConfig.CACHE_BYTES >> 20))
            .autoCommitBufferSize((int) (setup.memtableBytes() >> 10))
            .open();
    // Reuse the space of obsolete chunks at once, since there are no readers of old versions.
    store.setRetentionTime(0);
    store.setVersionsToKeep(0);
    return new MvStoreBenchAdapter(store, setup.sync());
  }

  private long apply(BenchWriteBatch batch) {
    for (BenchWriteBatch.Operation o : batch.operations()) {
      if (o.value() == null) {
        map.remove(o.key());
      } else {
        map.put(o.key(), o.value());
      }
    }
    return written.incrementAndGet();
  }

  @Override
  public void write(BenchWriteBatch batch) {
    long mine = apply(batch);
    synchronized (committing) {
      if (committed < mine) {
        commit();
      }
    }
  }

  private void commit() {
    long upTo = written.get();
    store.commit();
    if (sync) {
      store.sync();
    }
    committed = upTo;
  }

  /** Applies the batch, and lets the store commit when its buffer is full. */
  @Override
  public CompletionStage<?> submit(BenchWriteBatch batch) {
    long unused = apply(batch);
    return CompletableFuture.completedStage(null);
  }

  @Override
  public byte @Nullable [] get(byte[] key) {
    return map.get(key);
  }

  @Override
  public void scan(byte[] from, byte[] to, Visitor visitor) {
    Cursor<byte[], byte[]> cursor = map.cursor(from, to, false);
    while (cursor.hasNext()) {
      byte[] key = cursor.next();
      visitor.accept(key, cursor.getValue());
    }
  }

  @Override
  public void awaitIdle() {
    synchronized (committing) {
      commit();
      store.sync();
    }
  }

  @Override
  public void close() {
    store.close();
  }
}
