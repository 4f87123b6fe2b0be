package io.troupe.mrc.placement;

import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.NodeId;
import java.util.List;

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

  /** Returns the OSDs that lack a label that the volume requires. */
  default List<NodeId> excludedOsds(int rootRedundancy) {
    return List.of();
  }
}
