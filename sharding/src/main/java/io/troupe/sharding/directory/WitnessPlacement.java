package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Gives each set of two replicas a witness: a third OSD that votes, so that either replica can
 * continue alone. Pure, and in memory only.
 */
final class WitnessPlacement {
  /**
   * The time for which a former member is online before it may return: it deletes its blocks first.
   */
  static final Duration REJOIN_DELAY = Duration.ofSeconds(5);

  private record Member(int set, NodeId node) {}

  /** When each removed member was last seen in its set or offline. */
  private final Map<Member, Instant> leaving = new HashMap<>();

  /** Gives witnesses to sets that are about to be created. */
  static List<ReplicaSet> forNew(
      SiteRule sites,
      ClusterCatalogState state,
      List<ReplicaSet> created,
      List<NodeRegistration> eligible) {
    if (!ClusterFeature.RESILIENCE.isEnabled(state.protocol())) {
      return created;
    }
    Map<NodeId, Integer> load = load(state.sets());
    List<ReplicaSet> result = new ArrayList<>();
    for (ReplicaSet set : created) {
      Optional<NodeId> witness =
          set.needsWitness()
              ? best(sites, set, state.services(), eligible, load).map(NodeRegistration::node)
              : Optional.empty();
      witness.ifPresent(n -> load.merge(n, 1, Integer::sum));
      ReplicaSet planned = set.wanting(set.replicas(), witness);
      result.add(planned.keptBy(PartitionRecord.first(planned.keepers().wanted())));
    }
    return result;
  }

  /**
   * The sets whose witness changes now, because it is missing, gone, draining, faulty or full, is
   * in the wrong site, or shares a host or zone with a replica. Called every second.
   *
   * @param eligible the OSDs that are online and not draining
   * @param needsReplacement whether an OSD is to be replaced
   */
  List<ReplicaSet> changes(
      ClusterCatalogState state,
      List<NodeRegistration> eligible,
      Predicate<NodeId> needsReplacement,
      Instant now) {
    if (!ClusterFeature.RESILIENCE.isEnabled(state.protocol())) {
      return List.of();
    }
    List<ReplicaSet> sets = state.sets().stream().filter(ReplicaSet::needsWitness).toList();
    trackLeaving(sets, ReplicaSetPlacement.nodes(eligible), now);
    Map<NodeId, Integer> load = load(sets);
    List<ReplicaSet> changed = new ArrayList<>();
    for (ReplicaSet set : sets) {
      SiteRule sites = SiteRule.ofSet(state.policies(), set);
      Optional<NodeRegistration> best = best(sites, set, state.services(), eligible, load);
      Optional<NodeId> next = best.map(NodeRegistration::node);
      boolean isVacant =
          set.witness()
              .filter(n -> !needsReplacement.test(n) && !state.draining().contains(n))
              .isEmpty();
      boolean isFaulty =
          ReplicaSetPlacement.records(state.services(), set.witness().stream().toList()).stream()
              .anyMatch(witness -> witness.storageFault().isPresent());
      if ((isVacant || best.filter(b -> isFaulty || isBetter(sites, b, set, eligible)).isPresent())
          && !next.equals(set.witness())
          && next.filter(n -> leaving.containsKey(new Member(set.number(), n))).isEmpty()) {
        next.ifPresent(n -> load.merge(n, 1, Integer::sum));
        changed.add(set.wanting(set.replicas(), next));
      }
    }
    return changed;
  }

  private void trackLeaving(List<ReplicaSet> sets, Set<NodeId> online, Instant now) {
    leaving.replaceAll((member, seen) -> online.contains(member.node()) ? seen : now);
    leaving.values().removeIf(seen -> now.isAfter(seen.plus(REJOIN_DELAY)));
    for (ReplicaSet set : sets) {
      set.keepers().members().stream()
          .filter(n -> !set.keepers().wanted().contains(n))
          .forEach(n -> leaving.put(new Member(set.number(), n), now));
    }
  }

  /**
   * Whether the candidate is better placed than the working witness, which is replaced only while
   * its set is healthy.
   */
  private static boolean isBetter(
      SiteRule sites, NodeRegistration candidate, ReplicaSet set, List<NodeRegistration> eligible) {
    return set.keepers().isSettled()
        && ReplicaSetPlacement.nodes(eligible).containsAll(set.keepers().members())
        && ReplicaSetPlacement.records(eligible, set.witnesses()).stream()
            .allMatch(witness -> preference(sites, set, eligible).compare(candidate, witness) < 0);
  }

  /** A witness stores small files in its index, so it stays in the volume's sites too. */
  private static Optional<NodeRegistration> best(
      SiteRule sites,
      ReplicaSet set,
      List<NodeRegistration> registered,
      List<NodeRegistration> eligible,
      Map<NodeId, Integer> load) {
    return sites.allowed(eligible).stream()
        .filter(s -> !set.storesBlocks(s.node()))
        .min(
            preference(sites, set, registered)
                .thenComparing(s -> load.getOrDefault(s.node(), 0))
                .thenComparing(s -> s.node().toString()));
  }

  private static Comparator<NodeRegistration> preference(
      SiteRule sites, ReplicaSet set, List<NodeRegistration> osds) {
    List<NodeRegistration> replicas = ReplicaSetPlacement.records(osds, set.replicas());
    return Comparator.comparing(ReplicaSetPlacement::isFull)
        .thenComparingInt(s -> sites.misplaced(set.replicas(), s.node()))
        .thenComparing(s -> ReplicaSetPlacement.FailureDomainOverlap.of(replicas, s));
  }

  private static Map<NodeId, Integer> load(List<ReplicaSet> sets) {
    Map<NodeId, Integer> load = new HashMap<>();
    sets.forEach(s -> s.witness().ifPresent(n -> load.merge(n, 1, Integer::sum)));
    return load;
  }
}
