package io.troupe.actors.directory;

import io.troupe.actors.fs.VolumeUsage;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.policy.NodeLabels;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The OSDs and replica sets that a placement policy may use, in a form that clients can apply
 * without knowing the policies.
 *
 * @param excludedSets the numbers of the sets that belong to other policies
 * @param sites for each entry of the {@link SiteList}, the nodes of that site
 */
public record PlacementScope(
    List<NodeId> excludedOsds, List<Integer> excludedSets, List<List<NodeId>> sites) {
  public static final PlacementScope ALL = new PlacementScope(List.of(), List.of(), List.of());

  public static PlacementScope of(ClusterView view, ClusterPolicies policies, VolumeId volume) {
    String placement = policies.volume(volume).placement();
    Map<Integer, String> placements = policies.placementsBySet();
    return new PlacementScope(
        policies.excludedOsds(view, volume),
        view.sets().stream()
            .map(ReplicaSet::number)
            .filter(set -> !placements.getOrDefault(set, "").equals(placement))
            .toList(),
        sitesOf(policies, placement));
  }

  /**
   * Combines the answers of a volume's partitions. One that is silent or of an older release
   * restricts nothing.
   */
  public static PlacementScope reportedBy(List<VolumeUsage> usages) {
    return new PlacementScope(
        usages.stream().flatMap(u -> u.excludedOsds().stream()).distinct().toList(),
        usages.stream().flatMap(u -> u.excludedSets().stream()).distinct().toList(),
        usages.stream()
            .map(VolumeUsage::sites)
            .filter(s -> !s.isEmpty())
            .findFirst()
            .orElse(List.of()));
  }

  public VolumeUsage addTo(VolumeUsage usage) {
    return new VolumeUsage(
        usage.inodes(),
        usage.usedBytes(),
        usage.rootRedundancy(),
        excludedOsds,
        excludedSets,
        sites);
  }

  public PlacementScope withExcludedOsds(List<NodeId> osds) {
    return new PlacementScope(osds, excludedSets, sites);
  }

  /** Returns the {@link #sites} of a {@link VolumePolicyNames#placement}. */
  public static List<List<NodeId>> sitesOf(ClusterPolicies policies, String placement) {
    return SiteList.inPlacement(placement).names().stream()
        .map(
            site ->
                policies.nodes().stream()
                    .filter(n -> NodeLabels.siteIn(n.labels()).equals(site))
                    .map(NodePolicies::node)
                    .toList())
        .toList();
  }

  /** Returns how many of that many copies or shards belong in each site. */
  static Map<List<NodeId>, Integer> siteShares(List<List<NodeId>> sites, int pieces) {
    Map<List<NodeId>, Integer> shares = new LinkedHashMap<>();
    for (int i = 0; i < pieces && !sites.isEmpty(); i++) {
      shares.merge(sites.get(i % sites.size()), 1, Integer::sum);
    }
    return shares;
  }
}
