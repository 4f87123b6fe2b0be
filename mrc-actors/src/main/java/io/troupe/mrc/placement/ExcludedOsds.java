package io.troupe.mrc.placement;

import io.troupe.actors.cache.CacheOsds;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import java.util.List;
import java.util.stream.Stream;

/** Lists the OSDs whose space {@code df} must not count for a volume. Pure. */
public final class ExcludedOsds {
  private ExcludedOsds() {}

  /**
   * Returns one partition's answer. Clients take the union, so only the partition that knows the
   * root directory's redundancy applies it.
   *
   * @param rootRedundancy see {@link io.troupe.actors.fs.VolumeUsage#rootRedundancy}
   */
  public static List<NodeId> of(
      ClusterView view, ClusterPolicies policies, PartitionId partition, int rootRedundancy) {
    int redundancy =
        rootRedundancy > 0
            ? rootRedundancy
            : view.volume(partition.volume()).map(v -> v.policy().replicas()).orElse(1);
    return Stream.concat(
            policies.excludedOsds(view, partition.volume()).stream(),
            new CacheOsds(view, policies, partition.volume())
                .avoided(partition.number() == 0 && redundancy == 1).stream())
        .distinct()
        .toList();
  }

  /** Returns the volume's scope without the OSDs of {@link #of}. */
  public static PlacementScope scope(
      ClusterView view, ClusterPolicies policies, PartitionId partition, int rootRedundancy) {
    return PlacementScope.of(view, policies, partition.volume())
        .withExcludedOsds(of(view, policies, partition, rootRedundancy));
  }
}
