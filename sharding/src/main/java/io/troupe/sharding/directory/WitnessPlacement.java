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
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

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
    Candidates candidates = new Candidates(state, eligible);
    List<ReplicaSet> result = new ArrayList<>();
    for (ReplicaSet set : created) {
      Optional<NodeId> witness =
          set.needsWitness()
              ? candidates.best(sites, set).map(NodeRegistration::node)
              : Optional.empty();
      witness.ifPresent(candidates::assign);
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
      SetPlacementRules rules,
      ClusterCatalogState state,
      List<NodeRegistration> eligible,
      Predicate<NodeId> needsReplacement,
      Instant now) {
    if (!ClusterFeature.RESILIENCE.isEnabled(state.protocol())) {
      return List.of();
    }
    List<ReplicaSet> sets = state.sets().stream().filter(ReplicaSet::needsWitness).toList();
    trackLeaving(sets, ReplicaSetPlacement.nodes(eligible), now);
    if (sets.isEmpty()) {
      return List.of();
    }
    Candidates candidates = new Candidates(state, eligible);
    List<ReplicaSet> changed = new ArrayList<>();
    for (ReplicaSet set : sets) {
      SiteRule sites = rules.sites(set);
      Optional<NodeRegistration> best = candidates.best(sites, set);
      Optional<NodeId> next = best.map(NodeRegistration::node);
      boolean isVacant =
          set.witness()
              .filter(n -> !needsReplacement.test(n) && !state.draining().contains(n))
              .isEmpty();
      boolean isFaulty =
          candidates.records(set.witness().stream().toList()).stream()
              .anyMatch(witness -> witness.storageFault().isPresent());
      if ((isVacant || best.filter(b -> isFaulty || candidates.isBetter(sites, b, set)).isPresent())
          && !next.equals(set.witness())
          && next.filter(n -> leaving.containsKey(new Member(set.number(), n))).isEmpty()) {
        next.ifPresent(candidates::assign);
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

  /** The eligible OSDs, ordered by the number of sets that they witness. */
  private static final class Candidates {
    private final Map<NodeId, NodeRegistration> registered = new HashMap<>();
    private final Map<NodeId, Integer> load = new HashMap<>();
    private final NavigableSet<NodeId> eligible =
        new TreeSet<>(
            Comparator.comparingInt((NodeId n) -> load.getOrDefault(n, 0))
                .thenComparing(NodeId::uuid));

    Candidates(ClusterCatalogState state, List<NodeRegistration> osds) {
      state.sets().forEach(s -> s.witness().ifPresent(n -> load.merge(n, 1, Integer::sum)));
      Stream.concat(state.services().stream(), osds.stream())
          .forEach(s -> registered.put(s.node(), s));
      osds.forEach(s -> eligible.add(s.node()));
    }

    void assign(NodeId witness) {
      eligible.remove(witness);
      load.merge(witness, 1, Integer::sum);
      eligible.add(witness);
    }

    List<NodeRegistration> records(List<NodeId> nodes) {
      return nodes.stream().flatMap(n -> Stream.ofNullable(registered.get(n))).toList();
    }

    /**
     * Whether the candidate is better placed than the working witness, which is replaced only while
     * its set is healthy.
     */
    boolean isBetter(SiteRule sites, NodeRegistration candidate, ReplicaSet set) {
      return set.keepers().isSettled()
          && eligible.containsAll(set.keepers().members())
          && records(set.witnesses()).stream()
              .allMatch(witness -> preference(sites, set).compare(candidate, witness) < 0);
    }

    /** A witness stores small files in its index, so it stays in the volume's sites too. */
    Optional<NodeRegistration> best(SiteRule sites, ReplicaSet set) {
      Comparator<NodeRegistration> preference = preference(sites, set);
      Optional<NodeRegistration> best = Optional.empty();
      for (NodeId node : eligible) {
        NodeRegistration osd = Objects.requireNonNull(registered.get(node));
        if (!set.storesBlocks(node)
            && !sites.allowed(List.of(osd)).isEmpty()
            && (best.isEmpty() || preference.compare(osd, best.get()) < 0)) {
          best = Optional.of(osd);
          if (isIdeal(sites, set, osd)) {
            break;
          }
        }
      }
      return best;
    }

    private boolean isIdeal(SiteRule sites, ReplicaSet set, NodeRegistration osd) {
      List<NodeRegistration> replicas = records(set.replicas());
      return !OsdLoad.isFull(osd)
          && sites.misplaced(set.replicas(), osd.node()) == 0
          && FailureDomainOverlap.of(replicas, osd).equals(FailureDomainOverlap.of(replicas));
    }

    private Comparator<NodeRegistration> preference(SiteRule sites, ReplicaSet set) {
      List<NodeRegistration> replicas = records(set.replicas());
      return Comparator.comparing(OsdLoad::isFull)
          .thenComparingInt(s -> sites.misplaced(set.replicas(), s.node()))
          .thenComparing(s -> FailureDomainOverlap.of(replicas, s));
    }
  }
}
