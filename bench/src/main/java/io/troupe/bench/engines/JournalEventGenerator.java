package io.troupe.bench.engines;

/** Generates events keyed by entity and sequence number, with values from a small pool. */
final class JournalEventGenerator {
  private static final int POOL_SIZE = 1 << 12;

  private final byte[][] values = new byte[POOL_SIZE][];

  JournalEventGenerator() {
    for (int i = 0; i < POOL_SIZE; i++) {
      values[i] = KeyValueGenerator.value(i);
    }
  }

  static byte[] key(long entity, long number) {
    byte[] key = new byte[2 * KeyValueGenerator.NUMBER_BYTES];
    KeyValueGenerator.putNumber(key, 0, KeyValueGenerator.mix(entity));
    KeyValueGenerator.putNumber(key, KeyValueGenerator.NUMBER_BYTES, number);
    return key;
  }

  static byte[] prefix(long entity) {
    return BenchDataSet.prefix(entity);
  }

  byte[] value(long entity, long number) {
    return values[valueIndex(entity, number)];
  }

  static long sumOf(long entity, long number) {
    return KeyValueGenerator.sumOf(valueIndex(entity, number));
  }

  private static int valueIndex(long entity, long number) {
    return (int) (entity * 31 + number) & (POOL_SIZE - 1);
  }

  /** Returns a batch of consecutive events of one entity. */
  BenchWriteBatch batch(long entity, long first, int count) {
    BenchWriteBatch batch = new BenchWriteBatch();
    for (long n = first; n < first + count; n++) {
      batch.put(key(entity, n), value(entity, n));
    }
    return batch;
  }
}
