package io.troupe.bench.engines;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The settings for running one engine in one process.
 *
 * @param sync whether a write is synced before it is acknowledged, or only in the page cache
 * @param memtableBytes the memtable size, if the engine has one
 * @param records the size of the data set
 * @param seconds the duration of one measurement
 */
record EngineBenchConfig(
    BenchEngineKind engine,
    Path directory,
    boolean sync,
    long memtableBytes,
    long records,
    double seconds,
    Optional<Path> babudb) {
  static final long CACHE_BYTES = 256L << 20;
  static final long MEMTABLE_BYTES = 64L << 20;

  BenchKeyValueStore open() throws Exception {
    return engine.open(this);
  }

  EngineBenchConfig synced() {
    return new EngineBenchConfig(engine, directory, true, memtableBytes, records, seconds, babudb);
  }

  EngineBenchConfig in(String subdirectory) {
    return new EngineBenchConfig(
        engine, directory.resolve(subdirectory), sync, memtableBytes, records, seconds, babudb);
  }

  EngineBenchConfig memtable(long bytes) {
    return new EngineBenchConfig(engine, directory, sync, bytes, records, seconds, babudb);
  }

  long nanos(double share) {
    return (long) (seconds * share * 1e9);
  }
}
