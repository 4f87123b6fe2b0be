package io.troupe.osd.set;

import io.troupe.lsm.Index;
import io.troupe.lsm.Store;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Verifies the LSM tables of a set's index once per scrub interval. Small files lie entirely in the
 * index, and nothing else reads it on a follower. Times are in nanoseconds. Not thread-safe.
 */
final class TableScrub {
  /** Progress is not saved, so a node that restarts often must begin well within the interval. */
  private static final Duration FIRST_AFTER = Duration.ofHours(1);

  private static final long TABLE_PAUSE_NANOS = Duration.ofSeconds(2).toNanos();

  private final Store store;
  private final List<Index> indices;
  private final long interval;
  private long roundAt;
  private long dueAt;
  private long below = Long.MAX_VALUE;

  TableScrub(Store store, int set, Duration interval, long now) {
    this.store = store;
    this.indices =
        GroupRecords.ranges(set).ranges().stream().map(r -> store.index(r.index())).toList();
    this.interval = TimeUnit.NANOSECONDS.convert(interval);
    this.roundAt = now + Math.min(this.interval, FIRST_AFTER.toNanos());
    this.dueAt = roundAt;
  }

  /**
   * Verifies the next table, if one is due.
   *
   * @throws CorruptionException if it is damaged
   */
  void step(long now) throws IOException {
    if (interval == 0 || now - dueAt < 0) {
      return;
    }
    OptionalLong verified = OptionalLong.empty();
    try {
      verified = store.verifyTable(indices, below);
    } finally {
      below = verified.orElse(Long.MAX_VALUE);
      roundAt += verified.isPresent() ? 0 : interval;
      dueAt = verified.isPresent() ? now + TABLE_PAUSE_NANOS : roundAt;
    }
  }
}
