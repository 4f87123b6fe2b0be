package io.troupe.osd.replicaset;

import io.troupe.lsm.CorruptionException;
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
final class ObjectIndexSstableScrubber {
  /** Progress is not saved, so a node that restarts often must begin well within the interval. */
  private static final Duration FIRST_AFTER = Duration.ofHours(1);

  private static final long TABLE_PAUSE_NANOS = Duration.ofSeconds(2).toNanos();
  private static final long RETRY_PAUSE_NANOS = Duration.ofMinutes(1).toNanos();

  /** Per table and round, so that a table that stays unreadable does not block the others. */
  private static final int MAX_ATTEMPTS = 5;

  private final Store store;
  private final List<Index> indices;
  private final long interval;
  private long roundAt;
  private long dueAt;
  private long below = Long.MAX_VALUE;
  private int failures;

  ObjectIndexSstableScrubber(Store store, int set, Duration interval, long now) {
    this.store = store;
    this.indices =
        ReplicatedRecordStore.ranges(set).ranges().stream()
            .map(r -> store.index(r.index()))
            .toList();
    this.interval = TimeUnit.NANOSECONDS.convert(interval);
    this.roundAt = now + Math.min(this.interval, FIRST_AFTER.toNanos());
    this.dueAt = roundAt;
  }

  /**
   * Verifies the next table, if one is due.
   *
   * @throws CorruptionException if it is damaged
   * @throws IOException if it cannot be read; later steps retry it
   */
  void step(long now) throws IOException {
    if (interval == 0 || now - dueAt < 0) {
      return;
    }
    OptionalLong next = store.nextTable(indices, below);
    if (next.isEmpty()) {
      roundAt += interval;
      advance(Long.MAX_VALUE, roundAt);
      return;
    }
    long table = next.getAsLong();
    below = table + 1; // a retry must not pick a newer table
    try {
      advance(store.verifyTable(indices, below).orElse(table), now + TABLE_PAUSE_NANOS);
    } catch (IOException | RuntimeException e) {
      failures++;
      if (e instanceof CorruptionException || failures == MAX_ATTEMPTS) {
        advance(table, now + TABLE_PAUSE_NANOS);
      } else {
        dueAt = now + RETRY_PAUSE_NANOS;
      }
      throw e;
    }
  }

  private void advance(long below, long dueAt) {
    this.below = below;
    this.dueAt = dueAt;
    failures = 0;
  }
}
