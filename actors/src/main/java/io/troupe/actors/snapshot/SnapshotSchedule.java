package io.troupe.actors.snapshot;

import java.time.Duration;

/**
 * When a volume takes snapshots by itself, and which of them it keeps.
 *
 * @param every one snapshot is taken in each such interval, counted from 1970 in UTC
 */
public record SnapshotSchedule(Duration every, RetentionPolicy keep) {
  /** The shortest interval. */
  public static final Duration MIN_INTERVAL = Duration.ofSeconds(1);
}
