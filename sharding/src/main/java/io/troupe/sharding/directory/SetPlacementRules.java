package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.HostRule;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.PlacementWeights;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What the placement policies mean for replica sets at one moment.
 *
 * @param weights the answer of each set's policy; empty if every OSD is allowed
 * @param hosts the host rule of each set
 */
record SetPlacementRules(
    ClusterPolicies policies,
    Function<ReplicaSet, Optional<PlacementWeights>> weights,
    Function<ReplicaSet, HostRule> hosts) {
  /** The rules of a cluster in which all sets have the default policy, and may share hosts. */
  static final SetPlacementRules DEFAULT =
      new SetPlacementRules(ClusterPolicies.NONE, set -> Optional.empty(), set -> HostRule.NONE);

  static SetPlacementRules of(
      ClusterView view, ClusterPolicies policies, PlacementEvaluator evaluator) {
    Function<ReplicaSet, Optional<PlacementWeights>> weights =
        set ->
            policies.placementOfSet(set.number()).isEmpty()
                ? Optional.empty()
                : Optional.of(evaluator.weightsOfSet(view, policies, set.number()));
    Map<String, HostRule> hosts = new HashMap<>();
    return new SetPlacementRules(
        policies,
        weights,
        set ->
            hosts.computeIfAbsent(
                policies.placementOfSet(set.number()),
                placement ->
                    HostRule.of(
                        view,
                        weights
                            .apply(set)
                            .<Predicate<NodeId>>map(w -> w::allows)
                            .orElse(osd -> true),
                        PlacementScope.sitesOf(policies, placement))));
  }

  /**
   * Returns the targets that may take over a replica, regardless of their free space.
   *
   * @param leaves selects that replica, and any other that does not stay
   */
  List<NodeRegistration> successors(
      ReplicaSet set, Predicate<NodeId> leaves, List<NodeRegistration> targets) {
    return hosts
        .apply(set)
        .admitted(
            allowed(set, targets).stream()
                .filter(t -> !set.storesBlocks(t.node()) && !leaves.test(t.node()))
                .toList(),
            set.replicas().stream().filter(leaves.negate()).toList(),
            set.replicas().size());
  }

  /** Returns the OSDs that may become replicas of a set. */
  List<NodeRegistration> allowed(ReplicaSet set, List<NodeRegistration> osds) {
    return weights
        .apply(set)
        .map(w -> osds.stream().filter(s -> w.allows(s.node())).toList())
        .orElse(osds);
  }

  /** Whether a replica has to leave its OSD. */
  boolean evicts(ReplicaSet set, NodeId osd) {
    return weights.apply(set).filter(w -> w.evicts(osd)).isPresent();
  }

  /** False while the default policy stands in for the set's own, which would undo the moves. */
  boolean mayRebalance(ReplicaSet set) {
    return weights.apply(set).filter(w -> w.origin() == PlacementWeights.Origin.FALLBACK).isEmpty();
  }

  SiteRule sites(ReplicaSet set) {
    return SiteRule.ofSet(policies, set);
  }

  /** Selects the sets of one policy. */
  Predicate<ReplicaSet> hasPlacement(String placement) {
    return set -> policies.placementOfSet(set.number()).equals(placement);
  }
}
