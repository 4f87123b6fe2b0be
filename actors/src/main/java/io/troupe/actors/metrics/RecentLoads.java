package io.troupe.actors.metrics;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Sums the load of the last {@link #SECONDS} complete seconds by key, in bounded memory. When a
 * second has {@link #MAX_KEYS}, further keys are not counted in it; a busy key comes early.
 * Thread-safe.
 */
public final class RecentLoads<K> {
  public static final int SECONDS = 3;
  static final int MAX_KEYS = 1_024;

  private static final long NANOS_PER_SECOND = 1_000_000_000;

  private static final class Counters {
    private long operations;
    private long nanos;
    private long readBytes;
    private long writtenBytes;

    synchronized void add(long count, long latency, long read, long written) {
      operations += count;
      nanos += latency;
      readBytes += read;
      writtenBytes += written;
    }

    synchronized Load load() {
      return new Load(operations, nanos, readBytes, writtenBytes);
    }
  }

  private record Second<K>(long number, Map<K, Counters> byKey) {}

  private final AtomicReferenceArray<@Nullable Second<K>> ring =
      new AtomicReferenceArray<>(SECONDS + 1);

  /** Counts work that has ended at this time of {@link System#nanoTime}. */
  public void add(long nowNanos, K key, long operations, long nanos, long read, long written) {
    Map<K, Counters> byKey = second(Math.floorDiv(nowNanos, NANOS_PER_SECOND));
    Counters counters = byKey.get(key);
    if (counters == null && byKey.size() < MAX_KEYS) {
      counters = byKey.computeIfAbsent(key, _ -> new Counters());
    }
    if (counters != null) {
      counters.add(operations, nanos, read, written);
    }
  }

  private Map<K, Counters> second(long number) {
    int slot = Math.floorMod(number, ring.length());
    Second<K> found = ring.get(slot);
    if (found == null || found.number() < number) {
      ring.compareAndSet(slot, found, new Second<>(number, new ConcurrentHashMap<>()));
      found = Objects.requireNonNull(ring.get(slot));
    }
    return found.byKey();
  }

  public Map<K, Load> sums(long nowNanos) {
    Map<K, Load> sums = new HashMap<>();
    long current = Math.floorDiv(nowNanos, NANOS_PER_SECOND);
    for (long number = current - SECONDS; number < current; number++) {
      Second<K> second = ring.get(Math.floorMod(number, ring.length()));
      if (second != null && second.number() == number) {
        second.byKey().forEach((key, counters) -> sums.merge(key, counters.load(), Load::plus));
      }
    }
    return sums;
  }

  /** Returns the keys with the most load, the busiest first. */
  public static <K> List<Map.Entry<K, Load>> busiest(Map<K, Load> loads, int max) {
    return loads.entrySet().stream()
        .sorted(Comparator.comparingLong(e -> -e.getValue().weight()))
        .limit(max)
        .toList();
  }
}
