package io.troupe.actors.snapshot;

import io.troupe.actors.schema.AddedInLaterRelease;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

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

  /**
   * Returns the snapshot of each repository's last backup. A backup removes the oldest snapshot of
   * its repository only when it has stored all files. That snapshot therefore belongs to the last
   * such backup, or else to the first attempt.
   */
  public Map<String, SnapshotInfo> lastBackups() {
    Map<String, SnapshotInfo> oldest = new TreeMap<>();
    for (SnapshotInfo snapshot : snapshots) {
      BackupSnapshotName.of(snapshot)
          .ifPresent(name -> oldest.putIfAbsent(name.repository(), snapshot));
    }
    return oldest;
  }
}
