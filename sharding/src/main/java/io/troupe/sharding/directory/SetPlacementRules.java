package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.PlacementWeights;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * What the placement policies mean for replica sets at one moment.
 *
 * @param weights the answer of each set's policy; empty if every OSD is allowed
 */
record SetPlacementRules(
    ClusterPolicies policies, Function<ReplicaSet, Optional<PlacementWeights>> weights) {
  /** The rules of a cluster in which all sets have the default policy. */
  static final SetPlacementRules DEFAULT =
      new SetPlacementRules(ClusterPolicies.NONE, set -> Optional.empty());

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
