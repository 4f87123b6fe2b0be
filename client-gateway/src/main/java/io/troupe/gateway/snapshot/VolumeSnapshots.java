package io.troupe.gateway.snapshot;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.snapshot.SnapshotInfo;
import io.troupe.actors.snapshot.SnapshotList;
import io.troupe.actors.snapshot.SnapshotSchedule;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Manages the snapshots of one volume. Thread-safe. All calls need an unrestricted key, except for
 * {@link #list}.
 */
public interface VolumeSnapshots {
  /**
   * Takes a snapshot of the whole volume. Fails with EEXIST if the name is taken, with EINVAL if it
   * is no {@linkplain SnapshotInfo#isValidName valid name}, and with ENOSPC if the volume has
   * {@link SnapshotInfo#MAX_PER_VOLUME} snapshots.
   *
   * @param name empty to name the snapshot after the current time in UTC
   */
  CompletionStage<Result<SnapshotInfo>> create(String name, SnapshotInfo.Origin origin);

  CompletionStage<Result<SnapshotList>> list();

  /**
   * Removes a snapshot, whose space is then freed in the background. Fails with ENOENT if it does
   * not exist.
   */
  CompletionStage<Result<Done>> remove(String name);

  /**
   * Sets or ends the schedule. Existing snapshots stay when the schedule ends.
   *
   * @param delay for how long the snapshots stay that a changed retention expires. A cluster that
   *     is still being upgraded removes them at once; see {@link SnapshotList#removalDelayedUntil}
   */
  CompletionStage<Result<Done>> setSchedule(Optional<SnapshotSchedule> schedule, Duration delay);

  /**
   * Returns for each snapshot number the bytes of file data that only this snapshot holds, without
   * replicas and offline object stores. The time that this takes grows with the number of objects
   * changed since the oldest snapshot.
   */
  CompletionStage<Result<Map<Integer, Long>>> exclusiveBytes();

  /** Returns a reader of a snapshot from {@link #list}. */
  SnapshotReader reader(SnapshotInfo snapshot);
}
