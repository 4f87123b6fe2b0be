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
 * @param excludedSets the replica sets of other placement policies
 * @param sites the nodes of each site in the volume's list of sites
 */
public record VolumeUsage(
    long inodes,
    long usedBytes,
    @AddedInLaterRelease int rootRedundancy,
    @AddedInLaterRelease List<NodeId> excludedOsds,
    @AddedInLaterRelease List<Integer> excludedSets,
    @AddedInLaterRelease List<List<NodeId>> sites) {
  public VolumeUsage {
    excludedOsds = List.copyOf(excludedOsds);
    excludedSets = List.copyOf(excludedSets);
    sites = List.copyOf(sites.stream().map(List::copyOf).toList());
  }
}
