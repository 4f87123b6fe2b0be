package io.troupe.osd.coding;

import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Remembers the OSDs whose reads of shards were late, for all sets of a master. Such an OSD is
 * avoided for a time that doubles with each late read, and is then probed by one read. Thread-safe.
 */
public final class SlowOsdTracker {
  private static final long FIRST_BACKOFF_NANOS = Duration.ofMillis(500).toNanos();

  /** A backoff of about a minute. */
  private static final int MAX_LEVEL = 8;

  /** Reached after about eight seconds, so that a single stall is not reported. */
  private static final int REPORTED_LEVEL = 5;

  /** Without further reads, nothing is known about an OSD after this time. */
  private static final long REPORT_NANOS = Duration.ofMinutes(10).toNanos();

  private record Backoff(int level, long untilNanos, boolean isProbing) {}

  private final LongSupplier nanoClock;
  private final Map<NodeId, Backoff> backoffs = new ConcurrentHashMap<>();

  public SlowOsdTracker(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Whether an OSD was late, and has not yet proved to be fast again. */
  boolean isSuspect(NodeId osd) {
    return backoffs.containsKey(osd);
  }

  /** Whether to read from an OSD now. Once its backoff has ended, one caller may. */
  boolean tryRead(NodeId osd) {
    Backoff last = backoffs.get(osd);
    return last == null
        || (nanoClock.getAsLong() - last.untilNanos() >= 0
            && backoffs.replace(osd, last, backoff(last.level(), true)));
  }

  /** Reads that are late together count once. */
  void onLate(NodeId osd) {
    backoffs.compute(
        osd,
        (id, last) -> {
          if (last == null) {
            return backoff(1, false);
          }
          return last.isProbing() ? backoff(Math.min(MAX_LEVEL, last.level() + 1), false) : last;
        });
  }

  /** Undoes only one late read, because a slow disk also answers from its page cache. */
  void onTime(NodeId osd) {
    backoffs.computeIfPresent(
        osd,
        (id, last) -> {
          if (!last.isProbing()) {
            return last;
          }
          return last.level() == 1
              ? null
              : new Backoff(last.level() - 1, nanoClock.getAsLong(), false);
        });
  }

  private Backoff backoff(int level, boolean isProbing) {
    return new Backoff(
        level, nanoClock.getAsLong() + (FIRST_BACKOFF_NANOS << (level - 1)), isProbing);
  }

  /** Returns the OSDs that an administrator should look at. */
  List<NodeId> persistentlySlow() {
    return backoffs.entrySet().stream()
        .filter(
            e ->
                e.getValue().level() >= REPORTED_LEVEL
                    && nanoClock.getAsLong() - e.getValue().untilNanos() < REPORT_NANOS)
        .map(Map.Entry::getKey)
        .toList();
  }
}
