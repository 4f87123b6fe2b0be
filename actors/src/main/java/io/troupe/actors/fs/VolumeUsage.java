package io.troupe.actors.fs;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.util.List;

/**
 * The usage counters that {@code statfs(2)} needs from a volume's metadata.
 *
 * @param rootRedundancy the root directory's {@link Redundancy#number} for new files; 0 for the
 *     volume's, and in partitions without the root
 * @param excludedOsds those that the volume cannot use: by their site or labels, or as caches
 */
public record VolumeUsage(
    long inodes,
    long usedBytes,
    @AddedInLaterRelease int rootRedundancy,
    @AddedInLaterRelease List<NodeId> excludedOsds) {
  public VolumeUsage {
    excludedOsds = List.copyOf(excludedOsds);
  }

  public VolumeUsage excluding(List<NodeId> osds) {
    return new VolumeUsage(inodes, usedBytes, rootRedundancy, osds);
  }
}
