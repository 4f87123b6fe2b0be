package io.troupe.sharding.directory;

import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The result of a round of planning, which the catalog may have overtaken.
 *
 * @param base the catalog at the start of the round
 * @param planned that catalog with the changed and added sets
 */
record ReplicaSetPlan(ClusterCatalogState base, ClusterCatalogState planned) {
  /**
   * Applies the part that is still valid; empty if there is none. A set that has changed meanwhile
   * keeps that change, and the next round plans it again.
   */
  Optional<ClusterCatalogState> applyTo(ClusterCatalogState current) {
    if (planned.sets().equals(base.sets()) || !hasSamePremises(current)) {
      return Optional.empty();
    }
    Map<Integer, ReplicaSet> before = byNumber(base);
    Map<Integer, ReplicaSet> now = byNumber(current);
    List<ReplicaSet> valid =
        planned.sets().stream()
            .filter(
                set ->
                    !set.equals(before.get(set.number()))
                        && Objects.equals(before.get(set.number()), now.get(set.number())))
            .toList();
    return valid.isEmpty()
        ? Optional.empty()
        : Optional.of(current.with(valid).with(planned.policies()));
  }

  /** Sets are never removed, so an equal count means that the new numbers are still free. */
  private boolean hasSamePremises(ClusterCatalogState current) {
    return current.sets().size() == base.sets().size()
        && current.policies().equals(base.policies())
        && current.draining().equals(base.draining())
        && current.maintenance().equals(base.maintenance())
        && osds(current).containsAll(osds(base));
  }

  private static Set<NodeId> osds(ClusterCatalogState state) {
    return ReplicaSetPlacement.nodes(
        state.services().stream().filter(s -> s.has(Role.OSD)).toList());
  }

  private static Map<Integer, ReplicaSet> byNumber(ClusterCatalogState state) {
    return state.sets().stream().collect(Collectors.toMap(ReplicaSet::number, set -> set));
  }
}
