package io.troupe.bench.engine;

import java.util.Optional;
import java.util.function.BiConsumer;

/** An ordered key-value store that the lookup benchmark reads. */
interface LookupBenchStore {
  Optional<byte[]> get(byte[] key);

  /** Visits all records in key order. */
  void scan(BiConsumer<byte[], byte[]> each);
}
