package io.troupe.mrc.placement;

import io.troupe.actors.cache.CacheOsds;
import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.HostRule;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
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
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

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

  /** A set at its bound gets almost no files while others have space, but never causes ENOSPC. */
  private static final double FULL_SET_FACTOR = 1e-5;

  /** What a disk writes while new sets start. A set with a larger bound can take that on top. */
  private static final long SMALL_BOUND_BYTES = 2L << 30;

  /** See {@link #scarcityFactor}. */
  private static final double SCARCE_FREE_SHARE = 0.2;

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
        : candidates(setsForNewFiles(replicas));
  }

  /**
   * Whether new files should wait for the sets that are starting, because the others lack space, or
   * because so many small ones are full that the rest would grow far beyond their bound.
   */
  public boolean awaitsSets(int replicas) {
    long starting = setsWithQuorum(replicas).filter(ReplicaSet::begins).count();
    if (starting == 0) {
      return false;
    }
    ReplicaSetBound bound = new ReplicaSetBound(view);
    List<ReplicaSet> serving = setsForNewFiles(replicas);
    if (countWithSpace(serving, set -> bound.bytes(set) > SMALL_BOUND_BYTES)
        >= view.stripeWidth(volume)) {
      return false;
    }
    long open = countWithSpace(serving, set -> !bound.isFull(set));
    return open < view.stripeWidth(volume) || open < Math.min(starting, serving.size() - open);
  }

  private long countWithSpace(List<ReplicaSet> sets, Predicate<ReplicaSet> isSelected) {
    return candidates(sets.stream().filter(isSelected).toList()).stream()
        .filter(RendezvousPlacement::hasSpace)
        .count();
  }

  private List<ReplicaSet> setsForNewFiles(int replicas) {
    return HostRule.of(view, weights::allows, PlacementScope.sitesOf(policies, placement))
        .forNewFiles(
            setsWithQuorum(replicas).filter(set -> !set.begins()).toList(),
            view.stripeWidth(volume));
  }

  private Stream<ReplicaSet> setsWithQuorum(int replicas) {
    Map<Integer, String> placements = policies.placementsBySet();
    return view.setsWithQuorum().stream()
        .filter(
            set ->
                set.redundancy().number() == replicas
                    && placements.getOrDefault(set.number(), "").equals(placement));
  }

  private List<Candidate> candidates(List<ReplicaSet> sets) {

    ReplicaSetBound bound = new ReplicaSetBound(view);
    HostSpaceBalance hosts = new HostSpaceBalance(view, sets);
    return sets.stream().map(set -> candidate(set, bound, hosts)).toList();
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
  private Candidate candidate(ReplicaSet set, ReplicaSetBound bound, HostSpaceBalance hosts) {
    long free = Long.MAX_VALUE;
    double weight = Double.MAX_VALUE;
    double scarcity = 1;
    for (NodeId member : set.keepers().members()) {
      Optional<RegisteredNode> osd = view.service(member).filter(RegisteredNode::online);
      if (osd.isPresent() && !set.witnesses().contains(member)) {
        free = Math.min(free, osd.get().record().freeBytes());
        weight = Math.min(weight, weights.of(member));
        scarcity *= scarcityFactor(osd.get().record());
      }
    }
    if (weight == Double.MAX_VALUE) {
      return new Candidate(set.osd(), 0, LAST_RESORT_WEIGHT);
    }
    if (set.replicas().stream().anyMatch(view::isInMaintenance)) {
      weight *= MAINTENANCE_FACTOR;
    }
    if (weights.origin() != PlacementWeights.Origin.PLUGIN) {
      weight *= scarcity * hosts.factor(set);
    }
    // The last free bytes of a disk cannot make a set oversized, and may be in reach of no other.
    if (bound.isFull(set) && bound.isOversized(set, set.recordedBytes() + free)) {
      weight *= FULL_SET_FACTOR;
    }
    return new Candidate(set.osd(), free, Math.max(weight, LAST_RESORT_WEIGHT));
  }

  /**
   * Steers files away from each disk that is over 80 % full, so that all disks run out together.
   * Space that is left on a single host cannot be used.
   */
  private static double scarcityFactor(NodeRegistration osd) {
    double left =
        Math.min(1, osd.freeBytes() / (SCARCE_FREE_SHARE * Math.max(1, osd.capacityBytes())));
    return left * left * left;
  }
}
