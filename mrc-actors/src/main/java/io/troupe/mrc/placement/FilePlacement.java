package io.troupe.mrc.placement;

import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.fs.ReplicaLocationList;

/** Chooses the OSDs for a new file's data from the current cluster state. */
@FunctionalInterface
public interface FilePlacement {
  /**
   * Chooses the OSDs.
   *
   * @param inode the new file
   * @param replicas the directory's replica count; 0 for the volume's default
   */
  Result<ReplicaLocationList> place(long inode, int replicas);

  /**
   * Returns the {@link Redundancy#number} of the volume's default if that is an erasure code, and
   * otherwise 0.
   */
  default int defaultCode() {
    return 0;
  }

  /** Returns the OSDs and sets whose space counts for the volume. */
  default PlacementScope scope(int rootRedundancy) {
    return PlacementScope.ALL;
  }
}
