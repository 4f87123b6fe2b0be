package io.troupe.bench.engines;

import io.troupe.bench.report.VerificationException;
import java.util.Arrays;

/** Verifies the count, the checksum and optionally the order of the entries of a scan. */
final class ScanVerifier implements BenchKeyValueStore.Visitor {
  private final boolean ordered;
  private byte[] last = {};
  private long count;
  private long sum;

  private ScanVerifier(boolean ordered) {
    this.ordered = ordered;
  }

  static ScanVerifier ordered() {
    return new ScanVerifier(true);
  }

  static ScanVerifier unordered() {
    return new ScanVerifier(false);
  }

  @Override
  public void accept(byte[] key, byte[] value) {
    if (ordered) {
      VerificationException.throwUnless(
          Arrays.compareUnsigned(last, key) < 0, "keys are out of order");
      last = key;
    }
    count++;
    sum += KeyValueGenerator.sum(value);
  }

  void expectCount(String what, long expected) {
    VerificationException.throwUnless(
        count == expected, what + ": " + count + " entries instead of " + expected);
  }

  void expect(String what, long expectedCount, long expectedSum) {
    expectCount(what, expectedCount);
    VerificationException.throwUnless(
        sum == expectedSum, what + ": the values are not those that were written");
  }
}
