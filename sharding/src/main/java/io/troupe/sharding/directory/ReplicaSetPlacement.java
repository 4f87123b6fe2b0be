package io.troupe.sharding.directory;

import io.troupe.actors.directory.HostRule;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Chooses the OSDs of new replica sets. A redundancy starts with as many sets as OSDs, so that the
 * load is even; {@link ReplicaSetGrowth} adds more. A set is in the sites of its volumes, keeps the
 * {@link HostRule}, and is spread over zones as far as free space allows. Pure.
 */
final class ReplicaSetPlacement {
  /** The sets of one policy and redundancy leave a tenth of their numbers to later ones. */
  private static final int MAX_SETS_PER_FREE_NUMBER = 9;

  private static final int MAX_REASSIGNMENTS = 2;

  private ReplicaSetPlacement() {}

  /**
   * Plans the additional sets needed for a replica count or an erasure code; none if too few hosts
   * are online.
   *
   * @param known all existing sets
   * @param sharesPolicy selects the sets of the placement policy that needs them
   * @param online the online OSDs, at least as many as a set has members
   * @param minCount the number of sets that one file needs
   */
  static List<ReplicaSet> missing(
      SiteRule sites,
      HostRule hosts,
      List<ReplicaSet> known,
      Predicate<ReplicaSet> sharesPolicy,
      Redundancy redundancy,
      List<NodeRegistration> online,
      int minCount) {
    long present =
        known.stream()
            .filter(s -> s.redundancy().equals(redundancy) && sharesPolicy.test(s))
            .count();
    int wanted = Math.max(minCount, online.size());
    if (present >= wanted) {
      return List.of();
    }
    OsdLoadTable loads =
        OsdLoadTable.bySize(sites.siteOf(), known, online, ReplicaSet::recordedBytes);
    List<ReplicaSet> created = new ArrayList<>();
    for (long i = present; i < wanted; i++) {
      OptionalInt number = nextNumber(known, created, redundancy, i < minCount ? 0 : i);
      List<NodeId> chosen = choose(sites, hosts, loads, redundancy.copies(), osd -> true, true);
      if (number.isEmpty() || chosen.isEmpty()) {
        break;
      }
      created.add(
          new ReplicaSet(number.getAsInt(), PartitionRecord.first(chosen), false, List.of(), 0));
      loads.add(created.getLast());
    }
    return withDistinctMasters(created, sites);
  }

  /**
   * Reorders the members, because the first one becomes a new set's master. A set that finds no OSD
   * without such a role keeps its order, and is left to the {@link MasterBalancer}.
   */
  private static List<ReplicaSet> withDistinctMasters(List<ReplicaSet> sets, SiteRule sites) {
    Predicate<NodeId> mayLead = osd -> sites.sites().isPrimary(sites.siteOf().apply(osd));
    Map<NodeId, ReplicaSet> led = new HashMap<>();
    sets.forEach(set -> assignMaster(set, led, mayLead, MAX_REASSIGNMENTS));
    return sets.stream()
        .map(
            set -> {
              Comparator<NodeId> masterFirst =
                  Comparator.comparing(osd -> !set.equals(led.get(osd)));
              return set.keptBy(
                  PartitionRecord.first(set.replicas().stream().sorted(masterFirst).toList()));
            })
        .toList();
  }

  /** Finds a member without a role, or one whose set can take another master. */
  private static boolean assignMaster(
      ReplicaSet set, Map<NodeId, ReplicaSet> led, Predicate<NodeId> mayLead, int depth) {
    List<NodeId> candidates =
        set.replicas().stream()
            .filter(mayLead)
            .sorted(Comparator.comparing(led::containsKey))
            .toList();
    for (NodeId osd : candidates) {
      ReplicaSet other = led.get(osd);
      if (other == null
          || (depth > 0
              && assignMaster(other, led, mayLead.and(n -> !candidates.contains(n)), depth - 1))) {
        led.put(osd, set);
        return true;
      }
    }
    return false;
  }

  /**
   * Returns the number of the next set, unless too few are left.
   *
   * @param present the sets that the policy has with this redundancy
   */
  static OptionalInt nextNumber(
      List<ReplicaSet> known, List<ReplicaSet> created, Redundancy redundancy, long present) {
    return ReplicaSet.nextNumber(
            created.isEmpty() ? known : List.of(created.getLast()), redundancy.code())
        .stream()
        .filter(
            number -> present <= (long) MAX_SETS_PER_FREE_NUMBER * ReplicaSet.numbersAfter(number))
        .findFirst();
  }

  /**
   * Chooses the members of a new set; none if that would break the host rule.
   *
   * @param needsRoom see {@link OsdLoadTable.Vacancy}
   */
  static List<NodeId> choose(
      SiteRule sites,
      HostRule hosts,
      OsdLoadTable loads,
      int members,
      Predicate<OsdLoad> isCandidate,
      boolean needsRoom) {
    List<NodeId> chosen = new ArrayList<>();
    while (chosen.size() < members) {
      Set<String> closed = hosts.hostsAtLimit(chosen, members);
      Optional<OsdLoad> next =
          loads.best(
              new OsdLoadTable.Vacancy(
                  sites, chosen, List.of(), members, loads.minWeightBytes, needsRoom, true),
              isCandidate.and(osd -> !closed.contains(osd.host)));
      if (next.isEmpty()) {
        return List.of();
      }
      chosen.add(next.get().node());
    }
    return chosen;
  }

  static Set<NodeId> nodes(List<NodeRegistration> services) {
    return services.stream().map(NodeRegistration::node).collect(Collectors.toSet());
  }

  static List<NodeRegistration> records(List<NodeRegistration> all, List<NodeId> nodes) {
    return all.stream().filter(s -> nodes.contains(s.node())).toList();
  }
}
