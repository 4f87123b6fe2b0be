package io.troupe.node.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * Measures this process's disk throughput from the kernel's counters. It includes I/O for clients,
 * for other OSDs and for the node itself, but not page cache hits. Thread-safe.
 */
final class DiskThroughputMeter {
  /**
   * Long, because each change is sent to all nodes, and a short burst ends before they could react.
   */
  static final Duration INTERVAL = Duration.ofSeconds(10);

  private final Path counters;
  private final LongSupplier nanoTime;
  private long lastSampleNanos;
  private OptionalLong bytes;
  private int mibPerSecond;

  /**
   * Starts measuring.
   *
   * @param counters a file such as {@code /proc/self/io}; if it is missing, the load is always zero
   */
  DiskThroughputMeter(Path counters, LongSupplier nanoTime) {
    this.counters = counters;
    this.nanoTime = nanoTime;
    this.lastSampleNanos = nanoTime.getAsLong();
    this.bytes = read(counters);
  }

  /** Returns the throughput in the last completed interval. */
  synchronized int mibPerSecond() {
    long now = nanoTime.getAsLong();
    if (now - lastSampleNanos >= INTERVAL.toNanos()) {
      OptionalLong before = bytes;
      bytes = read(counters);
      long delta =
          before.isPresent() && bytes.isPresent() ? bytes.getAsLong() - before.getAsLong() : 0;
      mibPerSecond = (int) Math.round(delta / 0x1p20 / ((now - lastSampleNanos) / 1e9));
      lastSampleNanos = now;
    }
    return mibPerSecond;
  }

  private static OptionalLong read(Path counters) {
    try {
      return OptionalLong.of(
          Files.readAllLines(counters).stream()
              .filter(l -> l.startsWith("read_bytes: ") || l.startsWith("write_bytes: "))
              .mapToLong(l -> Long.parseLong(l.substring(l.indexOf(' ') + 1)))
              .sum());
    } catch (IOException e) {
      return OptionalLong.empty(); // not every kernel has these counters
    }
  }
}
