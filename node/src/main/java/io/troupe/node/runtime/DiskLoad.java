package io.troupe.node.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * How much this process reads from disks and writes to them, as the kernel counts it: for clients,
 * for other OSDs and for itself, but not what the page cache answers. Thread-safe.
 */
final class DiskLoad {
  /** Each change is told to all nodes, and a burst is over before they could act on it. */
  static final Duration INTERVAL = Duration.ofSeconds(10);

  private final Path counters;
  private final LongSupplier nanoTime;
  private long lookedAt;
  private OptionalLong bytes;
  private int mibPerSecond;

  /**
   * Begins to measure.
   *
   * @param counters as {@code /proc/self/io}; without them there is never any load
   */
  DiskLoad(Path counters, LongSupplier nanoTime) {
    this.counters = counters;
    this.nanoTime = nanoTime;
    this.lookedAt = nanoTime.getAsLong();
    this.bytes = read(counters);
  }

  /** In the last interval that has ended. */
  synchronized int mibPerSecond() {
    long now = nanoTime.getAsLong();
    if (now - lookedAt >= INTERVAL.toNanos()) {
      OptionalLong before = bytes;
      bytes = read(counters);
      long more =
          before.isPresent() && bytes.isPresent() ? bytes.getAsLong() - before.getAsLong() : 0;
      mibPerSecond = (int) Math.round(more / 0x1p20 / ((now - lookedAt) / 1e9));
      lookedAt = now;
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
      return OptionalLong.empty(); // not every kernel keeps them
    }
  }
}
