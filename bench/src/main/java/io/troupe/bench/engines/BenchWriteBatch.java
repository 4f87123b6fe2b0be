package io.troupe.bench.engines;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Puts and deletes that are written together. The arrays must not be modified afterwards. */
record BenchWriteBatch(List<Operation> operations) {
  /** A put, or a delete if the value is null. */
  record Operation(byte[] key, byte @Nullable [] value) {}

  BenchWriteBatch() {
    this(new ArrayList<>());
  }

  BenchWriteBatch put(byte[] key, byte[] value) {
    operations.add(new Operation(key, value));
    return this;
  }

  BenchWriteBatch delete(byte[] key) {
    operations.add(new Operation(key, null));
    return this;
  }

  int size() {
    return operations.size();
  }
}
