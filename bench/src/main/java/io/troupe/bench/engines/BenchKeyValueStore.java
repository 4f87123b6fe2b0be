package io.troupe.bench.engines;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * An ordered key-value store under benchmark. Thread-safe. The durability of writes is chosen when
 * it is opened ({@link EngineBenchConfig#sync}). Key bytes are 0 to 127 only, since one store
 * compares them as signed.
 */
interface BenchKeyValueStore extends AutoCloseable {
  /** Receives one entry, and may keep both arrays. */
  interface Visitor {
    void accept(byte[] key, byte[] value);
  }

  /** Writes a batch, and returns when it has the configured durability. */
  void write(BenchWriteBatch batch) throws Exception;

  /**
   * Writes asynchronously. Returns when the engine can accept the next batch; the stage completes
   * when this one is written.
   */
  default CompletionStage<?> submit(BenchWriteBatch batch) throws Exception {
    write(batch);
    return CompletableFuture.completedStage(null);
  }

  byte @Nullable [] get(byte[] key) throws Exception;

  /** Visits the entries from {@code from} inclusive to {@code to} exclusive, in order. */
  void scan(byte[] from, byte[] to, Visitor visitor) throws Exception;

  /** Waits until all background work for the previous writes is done. */
  void awaitIdle() throws Exception;

  @Override
  void close() throws IOException;
}
