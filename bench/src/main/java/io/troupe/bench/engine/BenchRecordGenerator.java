package io.troupe.bench.engine;

import java.nio.ByteBuffer;

/** Generates numbered records of a typical metadata size. */
final class BenchRecordGenerator {
  static final int KEY_BYTES = 16;
  static final int VALUE_BYTES = 256;

  /** The approximate size of a record in a log: key, value and lengths. */
  static final int BYTES = KEY_BYTES + VALUE_BYTES + 16;

  private BenchRecordGenerator() {}

  /** Returns a key. Keys are spread over the key space, like inode numbers and names. */
  static byte[] key(long number) {
    return ByteBuffer.allocate(KEY_BYTES)
        .putLong(number * 0x9e3779b97f4a7c15L)
        .putLong(number)
        .array();
  }

  static byte[] value(long number) {
    return ByteBuffer.allocate(VALUE_BYTES).putLong(number).array();
  }

  static boolean matches(byte[] key, byte[] value) {
    return value.length == VALUE_BYTES
        && ByteBuffer.wrap(value).getLong() == ByteBuffer.wrap(key).getLong(8);
  }
}
