package io.troupe.bench.report;

import java.time.Duration;
import java.util.Arrays;

/**
 * Times the operations of one pass, which ends at an operation count or a time limit. The time
 * between {@link #stop} and the next {@link #start} does not count. Not thread-safe.
 */
public final class BenchPassTimer {
  private final long[] nanos;
  private final long limitNanos;
  private final long startNanos = System.nanoTime();
  private int count;
  private long total;
  private long started;

  public BenchPassTimer(int maxOperations, Duration limit) {
    this.nanos = new long[maxOperations];
    this.limitNanos = limit.toNanos();
  }

  /** Whether to run another operation. The first always runs, so that every pass has a result. */
  public boolean shouldContinue() {
    return count == 0 || (count < nanos.length && System.nanoTime() - startNanos < limitNanos);
  }

  public void start() {
    started = System.nanoTime();
  }

  public void stop() {
    long elapsedNanos = System.nanoTime() - started;
    nanos[count++] = elapsedNanos;
    total += elapsedNanos;
  }

  public int count() {
    return count;
  }

  /** Adds time that belongs to no single operation, such as a final sync. */
  public void include(long moreNanos) {
    total += moreNanos;
  }

  public double perSecond() {
    return count * 1e9 / total;
  }

  public double microsAt(double quantile) {
    long[] sorted = Arrays.copyOf(nanos, count);
    Arrays.sort(sorted);
    return sorted[(int) Math.min(count - 1, Math.round(count * quantile))] / 1e3;
  }
}
