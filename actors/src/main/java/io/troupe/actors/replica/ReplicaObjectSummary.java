package io.troupe.actors.replica;

import java.util.List;

/**
 * A summary of one file's objects on one OSD.
 *
 * @param objects the number of objects
 * @param firstObjects the lowest object numbers, at most {@link #MAX_LISTED}, ascending
 * @param allocatedBytes the disk space that the objects use
 */
public record ReplicaObjectSummary(
    int truncateEpoch, long objects, List<Long> firstObjects, long allocatedBytes) {
  public static final int MAX_LISTED = 1024;

  public ReplicaObjectSummary {
    firstObjects = List.copyOf(firstObjects);
  }
}
