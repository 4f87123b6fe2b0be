package io.troupe.actors.snapshot;

import io.troupe.actors.schema.AddedInLaterRelease;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The snapshots of a volume.
 *
 * @param snapshots oldest first
 * @param removing the number of removed snapshots whose space is still being freed
 * @param scheduleFailure why the last scheduled snapshot could not be taken; empty after a success
 * @param removalDelayedUntil until when the schedule spares the snapshots that a change of its
 *     retention has expired
 */
public record SnapshotList(
    List<SnapshotInfo> snapshots,
    int removing,
    Optional<SnapshotSchedule> schedule,
    Optional<String> scheduleFailure,
    @AddedInLaterRelease Optional<Instant> removalDelayedUntil) {
  public SnapshotList {
    snapshots = List.copyOf(snapshots);
  }

  /** Finds a snapshot by its name. */
  public Optional<SnapshotInfo> named(String name) {
    return snapshots.stream().filter(s -> s.name().equals(name)).findAny();
  }
}
