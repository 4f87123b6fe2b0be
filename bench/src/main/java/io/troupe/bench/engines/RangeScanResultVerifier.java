package io.troupe.bench.engines;

import io.troupe.bench.report.DataMismatchException;
import java.util.Arrays;

/** Verifies the count, the checksum and optionally the order of the entries of a scan. */
final class RangeScanResultVerifier implements BenchKeyValueStore.Visitor {
  private final boolean ordered;
  private byte[] last = {};
  private long count;
  private long sum;

  private RangeScanResultVerifier(boolean ordered) {
    this.ordered = ordered;
  }

  static RangeScanResultVerifier ordered() {
    return new RangeScanResultVerifier(true);
  }

  static RangeScanResultVerifier unordered() {
    return new RangeScanResultVerifier(false);
  }

  @Override
  public void accept(byte[] key, byte[] value) {
    if (ordered) {
      DataMismatchException.throwUnless(
          Arrays.compareUnsigned(last, key) < 0, "keys are out of order");
      last = key;
    }
    count++;
    sum += KeyValueGenerator.sum(value);
  }

  void expectCount(String what, long expected) {
    DataMismatchException.throwUnless(
        count == expected, what + ": " + count + " entries instead of " + expected);
  }

  void expect(String what, long expectedCount, long expectedSum) {
    expectCount(what, expectedCount);
    DataMismatchException.throwUnless(
        sum == expectedSum, what + ": the values are not those that were written");
  }
}
