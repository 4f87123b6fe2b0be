package io.troupe.actors.snapshot;

import java.time.Duration;
import java.util.List;

/**
 * When a volume takes snapshots by itself, and which of them it keeps.
 *
 * @param every one snapshot is taken in each such interval, counted from 1970 in UTC
 */
public record SnapshotSchedule(Duration every, RetentionPolicy keep) {
  /** The shortest interval. */
  public static final Duration MIN_INTERVAL = Duration.ofSeconds(1);

  /** Returns the snapshots that this schedule removes, among all of a volume's, oldest first. */
  public List<SnapshotInfo> expired(List<SnapshotInfo> snapshots) {
    return keep.expired(
        snapshots.stream().filter(s -> s.origin() == SnapshotInfo.Origin.SCHEDULE).toList(),
        s -> s.created().toInstant());
  }
}
