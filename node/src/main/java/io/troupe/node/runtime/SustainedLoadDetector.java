package io.troupe.node.runtime;

import java.time.Duration;

/**
 * Tells sustained work from a short command and from the heartbeats of an idle process. It is a
 * leaky bucket of processor time. Not thread-safe; no clock.
 */
final class SustainedLoadDetector {
  /** An idle node needs up to a tenth of a slow core before its code is optimized. */
  private static final double IDLE_CORES = 0.2;

  /** Shorter work ends before the optimizing compiler has saved its own cost. */
  private static final long SUSTAINED_NANOS = Duration.ofMillis(1500).toNanos();

  private long excessNanos;

  /** Records the processor time of an interval, and returns whether the load is sustained. */
  boolean record(Duration interval, Duration processorTime) {
    long idleNanos = (long) (interval.toNanos() * IDLE_CORES);
    excessNanos = Math.max(0, excessNanos + processorTime.toNanos() - idleNanos);
    return excessNanos >= SUSTAINED_NANOS;
  }
}
