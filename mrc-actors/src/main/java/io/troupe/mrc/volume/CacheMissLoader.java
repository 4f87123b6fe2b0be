package io.troupe.mrc.volume;

import io.troupe.mrc.namespace.MetadataKeyValueReader;
import io.troupe.mrc.namespace.NamespaceReader;
import io.troupe.mrc.namespace.RecordCacheMiss;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntConsumer;

/**
 * Keeps a partition's thread from waiting for the disk. An operation that misses the cache is
 * aborted, another thread loads its records, and the operation starts again. Results still come
 * only from the partition's thread and the current records, so a miss equals a delay in the
 * network.
 */
final class CacheMissLoader {
  /** Runs blocking reads. */
  interface Pool {
    /** The callback runs later on the partition's thread, and learns whether the read succeeded. */
    void load(Runnable read, Consumer<Boolean> then);
  }

  /**
   * An operation then waits for the disk itself, because its records may not fit into the cache.
   */
  static final int MAX_MISSES = 128;

  /** Beyond this the disk is saturated, and waiting for it slows the clients down. */
  private static final int MAX_LOADS = 4_096;

  private final MetadataKeyValueReader records;
  private final Pool pool;
  private boolean abortsOnMiss;
  private int loads;

  CacheMissLoader(MetadataKeyValueReader records, Pool pool) {
    this.records = records.failingOnMiss(() -> abortsOnMiss);
    this.pool = pool;
  }

  /**
   * The records for code that can be aborted at any read. They throw {@link RecordCacheMiss}
   * between {@link #begin} and {@link #end}.
   */
  MetadataKeyValueReader records() {
    return records;
  }

  /**
   * Begins an attempt, and returns the argument for {@link #end}. Attempts may nest.
   *
   * @param misses how often the operation has been aborted
   */
  boolean begin(int misses) {
    boolean outer = abortsOnMiss;
    abortsOnMiss = misses < MAX_MISSES && loads < MAX_LOADS;
    return outer;
  }

  /** Runs a read of many records. After a miss they are all loaded at once, not one by one. */
  static <T> T readPage(
      NamespaceReader cached, NamespaceReader blocking, Function<NamespaceReader, T> read) {
    try {
      return read.apply(cached);
    } catch (RecordCacheMiss first) {
      throw new RecordCacheMiss(
          () -> {
            var unused = read.apply(blocking);
          });
    }
  }

  boolean isLoading() {
    return loads > 0;
  }

  void end(boolean outer) {
    abortsOnMiss = outer;
  }

  /**
   * Loads the missing records. If that fails, the retry reads the disk itself and reports the
   * error.
   *
   * @param retry receives the argument for the next {@link #begin}
   */
  void load(RecordCacheMiss miss, int misses, IntConsumer retry) {
    loads++;
    pool.load(
        miss::load,
        succeeded -> {
          loads--;
          retry.accept(succeeded ? misses + 1 : MAX_MISSES);
        });
  }
}
