package io.troupe.mrc.namespace;

import java.util.Optional;
import java.util.function.BooleanSupplier;

/** Records by key, in unsigned byte order. */
public interface MetadataKeyValueReader {
  Optional<byte[]> get(MetadataTableId table, byte[] key);

  /** Visits the records from one key (inclusive) to another (exclusive) until the visitor stops. */
  void scan(MetadataTableId table, byte[] from, byte[] to, Visitor visitor);

  /** Returns a snapshot for several reads, between which commits could otherwise become visible. */
  default View view() {
    return new View(this, () -> {});
  }

  /**
   * Returns a reader that, while the condition holds, throws {@link RecordCacheMiss} instead of
   * waiting for the disk.
   */
  default MetadataKeyValueReader failingOnMiss(BooleanSupplier isOn) {
    return this;
  }

  /** A snapshot, which must be closed. */
  record View(MetadataKeyValueReader records, Runnable end) implements AutoCloseable {
    @Override
    public void close() {
      end.run();
    }
  }

  /** Visits one record. It must not modify the arrays. */
  interface Visitor {
    /** Returns whether to continue. */
    boolean visit(byte[] key, byte[] value);
  }
}
