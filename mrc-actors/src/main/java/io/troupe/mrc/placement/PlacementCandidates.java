package io.troupe.mrc.placement;

import io.troupe.actors.cache.CacheOsds;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.HostRule;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.PlacementWeights;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Selects the OSDs and replica sets of a DIR view that can receive a volume's data. Pure.
 *
 * @param placement the volume's placement policy
 * @param weights that policy's answer
 */
public record PlacementCandidates(
    ClusterView view,
    ClusterPolicies policies,
    VolumeId volume,
    String placement,
    PlacementWeights weights) {
  /** A set with a member that the policy excludes gets files only if no other set can. */
  private static final double LAST_RESORT_WEIGHT = 1e-200;

  /** A host in maintenance gets almost no files, until the other OSDs are nearly full. */
  private static final double MAINTENANCE_FACTOR = 1e-6;

  /**
   * An OSD or a replica set that can receive data.
   *
   * @param freeBytes the free space in its last report
   * @param weight positive; its share of new files is proportional to this
   */
  public record Candidate(OsdId osd, long freeBytes, double weight) {}

  /** Returns the candidates in the node's current view. */
  public static PlacementCandidates of(
      ClusterViewCache cluster, PlacementEvaluator evaluator, VolumeId volume) {
    ClusterView view = cluster.view();
    ClusterPolicies policies = cluster.policies();
    String placement = policies.volume(volume).placement();
    return new PlacementCandidates(
        view, policies, volume, placement, evaluator.weights(view, policies, placement));
  }

  /**
   * Returns single OSDs for one replica, and otherwise the policy's replica sets with that {@link
   * Redundancy#number}.
   */
  public List<Candidate> list(int replicas) {
    return replicas == 1
        ? view.online(Role.OSD).stream()
            .filter(s -> !s.drains())
            .map(RegisteredNode::record)
            .filter(s -> allowsSingleCopy(s.node()))
            .filter(avoidedCaches().negate())
            .map(s -> new Candidate(OsdId.of(s.node()), s.freeBytes(), weightOf(s.node())))
            .toList()
        : setsForNewFiles(replicas).stream().map(this::candidate).toList();
  }

  private List<ReplicaSet> setsForNewFiles(int replicas) {
    return HostRule.of(view, weights::allows, PlacementScope.sitesOf(policies, placement))
        .forNewFiles(
            view.setsWithQuorum().stream()
                .filter(set -> !set.begins() && matches(set, replicas))
                .toList(),
            view.volume(volume).map(v -> v.policy().striping().width()).orElse(1));
  }

  /** Whether data on this OSD or set has the given {@link Redundancy#number} and may stay there. */
  public boolean satisfies(OsdId osd, int replicas) {
    return osd.isSet()
        ? view.set(osd.set()).filter(set -> matches(set, replicas)).isPresent()
        : replicas == 1
            && view.service(osd.node())
                .filter(
                    s ->
                        s.drains()
                            || avoidedCaches().test(s.record())
                            || (!placement.isEmpty() && !allowsSingleCopy(osd.node())))
                .isEmpty();
  }

  /** Whether the DIR has yet to create the policy's sets with that {@link Redundancy#number}. */
  public boolean lacksSets(int replicas) {
    return replicas != 1 && view.sets().stream().noneMatch(set -> matches(set, replicas));
  }

  private Predicate<NodeRegistration> avoidedCaches() {
    Set<NodeId> caches = new CacheOsds(view, policies, volume).avoidedAmong(this::allowsSingleCopy);
    return osd -> caches.contains(osd.node());
  }

  private boolean allowsSingleCopy(NodeId osd) {
    return weights.allows(osd) && SiteList.inPlacement(placement).isPrimary(policies.siteOf(osd));
  }

  private double weightOf(NodeId osd) {
    return weights.of(osd) * (view.isInMaintenance(osd) ? MAINTENANCE_FACTOR : 1);
  }

  private boolean matches(ReplicaSet set, int replicas) {
    return set.redundancy().number() == replicas
        && policies.placementOfSet(set.number()).equals(placement);
  }

  /** Each write goes to all replicas, so the set has their lowest free space and weight. */
  private Candidate candidate(ReplicaSet set) {
    List<NodeRegistration> online =
        set.keepers().members().stream()
            .flatMap(n -> view.service(n).stream())
            .filter(RegisteredNode::online)
            .map(RegisteredNode::record)
            .toList();
    List<NodeRegistration> storing =
        online.stream().filter(s -> !set.witnesses().contains(s.node())).toList();
    long free = storing.stream().mapToLong(NodeRegistration::freeBytes).min().orElse(0);
    double weight = storing.stream().mapToDouble(s -> weights.of(s.node())).min().orElse(0);
    if (set.replicas().stream().anyMatch(view::isInMaintenance)) {
      weight *= MAINTENANCE_FACTOR;
    }
    return new Candidate(set.osd(), free, Math.max(weight, LAST_RESORT_WEIGHT));
  }
}
