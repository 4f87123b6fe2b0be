package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.HostRule;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PlacementScope;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.SiteList;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.PlacementEvaluator;
import io.troupe.sharding.PlacementWeights;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What the placement policies mean for replica sets at one moment. It caches its answers, and is
 * for one thread at a time.
 *
 * @param weights the answer of each set's policy; empty if every OSD is allowed
 * @param hosts the host rule of each set
 */
record SetPlacementRules(
    Function<NodeId, String> siteOf,
    Function<ReplicaSet, String> placement,
    Function<ReplicaSet, Optional<PlacementWeights>> weights,
    Function<ReplicaSet, HostRule> hosts) {
  /** The rules of a cluster in which all sets have the default policy, and may share hosts. */
  static final SetPlacementRules DEFAULT =
      new SetPlacementRules(node -> "", set -> "", set -> Optional.empty(), set -> HostRule.NONE);

  static SetPlacementRules of(
      ClusterView view, ClusterPolicies policies, PlacementEvaluator evaluator) {
    Map<Integer, String> placements = policies.placementsBySet();
    Function<ReplicaSet, String> placementOf = set -> placements.getOrDefault(set.number(), "");
    Map<String, PlacementWeights> answers = new HashMap<>();
    Function<ReplicaSet, Optional<PlacementWeights>> weights =
        set ->
            Optional.ofNullable(placements.get(set.number()))
                .map(
                    placement ->
                        answers.computeIfAbsent(
                            placement, p -> evaluator.weightsOfSet(view, policies, set.number())));
    Map<String, HostRule> hosts = new HashMap<>();
    return new SetPlacementRules(
        SiteRule.index(policies),
        placementOf,
        weights,
        set ->
            hosts.computeIfAbsent(
                placementOf.apply(set),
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
   * Selects the OSDs that may take over a replica, regardless of their free space.
   *
   * @param leaves selects that replica, and any other that does not stay
   */
  Predicate<OsdLoad> successors(ReplicaSet set, Predicate<NodeId> leaves) {
    List<NodeId> storing = set.keepers().keepers().stream().filter(set::storesBlocks).toList();
    return permitted(set, leaves).and(osd -> !storing.contains(osd.node()));
  }

  /** As {@link #successors}, but also selects OSDs that have the set's blocks already. */
  Predicate<OsdLoad> permitted(ReplicaSet set, Predicate<NodeId> leaves) {
    Set<String> closed =
        hosts
            .apply(set)
            .hostsAtLimit(
                set.replicas().stream().filter(leaves.negate()).toList(), set.replicas().size());
    Optional<PlacementWeights> policy = weights.apply(set);

    return osd ->
        !closed.contains(osd.host)
            && !leaves.test(osd.node())
            && (policy.isEmpty() || policy.get().allows(osd.node()));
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
    return new SiteRule(SiteList.inPlacement(placement.apply(set)), siteOf);
  }

  /** Selects the sets of one policy. */
  Predicate<ReplicaSet> hasPlacement(String policy) {
    return set -> placement.apply(set).equals(policy);
  }
}
