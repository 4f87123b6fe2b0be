package io.troupe.actors.metrics;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;

/**
 * The outcomes and latencies of one kind of operation. Thread-safe; recording does not allocate.
 */
public final class OperationStats implements OperationRecorder {
  private static final double[] BOUNDS_SECONDS = {
    0.0001, 0.0005, 0.002, 0.01, 0.05, 0.25, 1, 5, 30, Double.POSITIVE_INFINITY
  };

  private final Map<OperationOutcomeCategory, LongAdder> outcomes =
      new EnumMap<>(OperationOutcomeCategory.class);
  private final LongAdder[] buckets = new LongAdder[BOUNDS_SECONDS.length];
  private final LongAdder totalMicros = new LongAdder();

  OperationStats() {
    Arrays.setAll(buckets, i -> new LongAdder());
    for (OperationOutcomeCategory outcome : OperationOutcomeCategory.values()) {
      outcomes.put(outcome, new LongAdder());
    }
  }

  @Override
  public void record(OperationOutcomeCategory outcome, long nanos) {
    double seconds = nanos / 1e9;
    int bucket = 0;
    while (seconds > BOUNDS_SECONDS[bucket]) {
      bucket++;
    }
    buckets[bucket].increment();
    totalMicros.add((nanos + 500) / 1000);
    Objects.requireNonNull(outcomes.get(outcome)).increment();
  }

  public long count(OperationOutcomeCategory outcome) {
    return Objects.requireNonNull(outcomes.get(outcome)).sum();
  }

  /** The inclusive upper bounds of the latency buckets. */
  public static double[] boundsSeconds() {
    return BOUNDS_SECONDS.clone();
  }

  /** The number of operations in each latency bucket, not cumulative. */
  public long[] bucketCounts() {
    return Arrays.stream(buckets).mapToLong(LongAdder::sum).toArray();
  }

  public double totalSeconds() {
    return totalMicros.sum() / 1e6;
  }
}
