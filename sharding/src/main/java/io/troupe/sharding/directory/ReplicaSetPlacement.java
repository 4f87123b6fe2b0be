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
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the OSDs of replica sets. There are as many sets as OSDs, regardless of the number of
 * files, so that load is even and several OSDs share the recovery of a lost one. A set is in the
 * sites of its volumes, keeps the {@link HostRule}, and is spread over zones as far as free space
 * allows. Larger disks are in more sets. Pure.
 */
final class ReplicaSetPlacement {
  /** Limited because each set has a log and a lease. */
  private static final int MAX_SETS = 256;

  /** An OSD with at most 1/50 of its capacity free counts as full and gets no backfill. */
  private static final int MIN_FREE_DIVISOR = 50;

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
    int wanted = Math.max(minCount, Math.min(MAX_SETS, online.size()));
    Map<NodeId, Integer> load = load(known);
    List<ReplicaSet> all = new ArrayList<>(known);
    for (long i = present; i < wanted; i++) {
      OptionalInt number = ReplicaSet.nextNumber(all, redundancy.code());
      List<NodeId> chosen = choose(sites, hosts, online, redundancy.copies(), load);
      if (number.isEmpty() || chosen.isEmpty()) {
        break;
      }
      chosen.forEach(n -> load.merge(n, 1, Integer::sum));
      all.add(
          new ReplicaSet(number.getAsInt(), PartitionRecord.first(chosen), false, List.of(), 0));
    }
    return List.copyOf(all.subList(known.size(), all.size()));
  }

  /**
   * Plans the additional sets needed after OSDs were added. It covers every existing replica count
   * and code, since only the MRCs know which are in use.
   *
   * @param sharesPolicy selects the sets of one placement policy
   * @param staying the eligible OSDs that the policy allows
   */
  static List<ReplicaSet> additionalSets(
      SiteRule sites,
      HostRule hosts,
      List<ReplicaSet> known,
      Predicate<ReplicaSet> sharesPolicy,
      List<NodeRegistration> staying) {
    List<ReplicaSet> all = new ArrayList<>(known);
    known.stream()
        .filter(sharesPolicy)
        .map(ReplicaSet::redundancy)
        .distinct()
        .filter(
            redundancy ->
                redundancy.minOsds() <= staying.size() && sites.fits(staying, redundancy.minOsds()))
        .forEach(
            redundancy ->
                all.addAll(missing(sites, hosts, all, sharesPolicy, redundancy, staying, 0)));
    return all.stream().skip(known.size()).map(s -> s.beginning(true)).toList();
  }

  /**
   * Plans replacements for lost members, and for joining members that are full or draining and so
   * cannot finish their backfill. The most degraded sets come first, a few at a time, because
   * backfill competes with clients. A set without a quorum cannot change and does not delay others.
   *
   * @param online the online OSDs
   * @param targets the online OSDs that may receive data
   * @param needsReplacement whether an OSD is decommissioned or has been offline too long
   * @param bytes the size of a set, or 0 if unknown
   */
  static List<ReplicaSet> repair(
      SetPlacementRules rules,
      List<ReplicaSet> known,
      List<NodeRegistration> online,
      List<NodeRegistration> targets,
      Predicate<NodeId> needsReplacement,
      ToLongFunction<ReplicaSet> bytes) {
    return repairAtMost(
        ReplicaSet.healedAtOnce(online.size()),
        rules,
        known,
        online,
        targets,
        needsReplacement,
        bytes);
  }

  /** As {@link #repair}, with another limit on concurrent backfills. */
  static List<ReplicaSet> repairAtMost(
      int backfills,
      SetPlacementRules rules,
      List<ReplicaSet> known,
      List<NodeRegistration> online,
      List<NodeRegistration> targets,
      Predicate<NodeId> needsReplacement,
      ToLongFunction<ReplicaSet> bytes) {
    Map<NodeId, Integer> load = load(known);
    Set<NodeId> present = nodes(online);
    Set<NodeId> full = full(online);
    Set<NodeId> targetNodes = nodes(targets);
    Predicate<NodeId> cannotBackfill =
        n -> full.contains(n) || (present.contains(n) && !targetNodes.contains(n));
    Function<ReplicaSet, Optional<NodeId>> toReplace =
        set ->
            memberToReplace(
                set,
                n -> needsReplacement.test(n) && !rules.sites(set).isCutOff(n, online),
                cannotBackfill);
    List<ReplicaSet> changed = new ArrayList<>();
    List<ReplicaSet> changing = changing(known);
    long left = backfills - known.stream().filter(s -> isBackfilling(s, present, full)).count();
    List<ReplicaSet> mostDegradedFirst =
        known.stream()
            .filter(
                s -> toReplace.apply(s).isPresent() && s.keepers().spare(present::contains) >= 0)
            .sorted(
                Comparator.comparingLong((ReplicaSet s) -> s.keepers().spare(present::contains))
                    .thenComparing(s -> s.keepers().members().size()))
            .toList();
    for (ReplicaSet set : mostDegradedFirst) {
      // The replacement may be lost too. A set that is already changing does not count against the
      // limit.
      boolean isChanging = !set.keepers().isSettled();
      if (isChanging || left > 0) {
        NodeId lost = toReplace.apply(set).orElseThrow();
        List<NodeRegistration> withSpace =
            rules.successors(set, needsReplacement.or(lost::equals), targets).stream()
                .filter(
                    t ->
                        bytes.applyAsLong(set) == 0
                            ? t.hasRoom() || mayFit(t, set, online, load)
                            : fits(
                                t, set, Stream.concat(changing.stream(), changed.stream()), bytes))
                .toList();
        Optional<ReplicaSet> healed =
            withReplacement(rules.sites(set), set, lost, online, withSpace, load);
        healed.ifPresent(changed::add);
        left -= isChanging || healed.isEmpty() ? 0 : 1;
      }
    }
    return changed;
  }

  /**
   * The member to replace, if any.
   *
   * @param cannotBackfill whether an OSD would be unable to finish a backfill
   */
  private static Optional<NodeId> memberToReplace(
      ReplicaSet set, Predicate<NodeId> needsReplacement, Predicate<NodeId> cannotBackfill) {
    List<NodeId> wanted = set.replicas();
    return wanted.stream()
        .filter(needsReplacement)
        .findFirst()
        .or(
            () ->
                wanted.stream()
                    .filter(n -> !set.keepers().members().contains(n) && cannotBackfill.test(n))
                    .findFirst());
  }

  static boolean isFull(NodeRegistration s) {
    return s.freeBytes() <= s.capacityBytes() / MIN_FREE_DIVISOR;
  }

  private static Set<NodeId> full(List<NodeRegistration> services) {
    return nodes(services.stream().filter(ReplicaSetPlacement::isFull).toList());
  }

  /**
   * Whether an OSD has space for the set in addition to its pending backfills. A full OSD blocks
   * client writes to all its sets.
   */
  static boolean fits(
      NodeRegistration target,
      ReplicaSet set,
      Stream<ReplicaSet> all,
      ToLongFunction<ReplicaSet> bytes) {
    long pendingBytes =
        all.filter(s -> s.number() != set.number() && isBackfillTarget(s, target.node()))
            .mapToLong(bytes)
            .sum();
    return target.freeBytes() - target.capacityBytes() / MIN_FREE_DIVISOR - pendingBytes
        > bytes.applyAsLong(set);
  }

  private static List<ReplicaSet> changing(List<ReplicaSet> sets) {
    return sets.stream().filter(s -> !s.keepers().isSettled()).toList();
  }

  private static boolean isBackfillTarget(ReplicaSet set, NodeId target) {
    List<NodeId> members = set.keepers().members();
    // A promoted witness is a member before it has the blocks.
    boolean mayBePromoted =
        set.needsWitness()
            && members.containsAll(set.replicas())
            && !set.keepers().wanted().containsAll(members);
    return set.replicas().contains(target) && (mayBePromoted || !members.contains(target));
  }

  /**
   * Like {@link #fits} for a set of unknown size, which is estimated from its members' average
   * usage per set.
   */
  private static boolean mayFit(
      NodeRegistration target,
      ReplicaSet set,
      List<NodeRegistration> online,
      Map<NodeId, Integer> load) {
    long bytes =
        records(online, set.keepers().members()).stream()
            .filter(s -> !set.witnesses().contains(s.node()))
            .mapToLong(
                s ->
                    (s.capacityBytes() - s.freeBytes())
                        / Math.max(1, load.getOrDefault(s.node(), 1)))
            .min()
            .orElse(0);
    return !isFull(target)
        && target.freeBytes() - target.capacityBytes() / MIN_FREE_DIVISOR > bytes;
  }

  static Set<NodeId> nodes(List<NodeRegistration> services) {
    return services.stream().map(NodeRegistration::node).collect(Collectors.toSet());
  }

  /** Whether a membership change is in progress and not blocked by an offline or full OSD. */
  private static boolean isBackfilling(ReplicaSet set, Set<NodeId> present, Set<NodeId> full) {
    PartitionRecord group = set.keepers();
    return !group.isSettled()
        && group.spare(present::contains) >= 0
        && group.wanted().stream()
            .allMatch(
                n -> group.members().contains(n) || (present.contains(n) && !full.contains(n)));
  }

  /** Replaces a lost member; empty if there is no candidate. */
  private static Optional<ReplicaSet> withReplacement(
      SiteRule sites,
      ReplicaSet set,
      NodeId lost,
      List<NodeRegistration> online,
      List<NodeRegistration> targets,
      Map<NodeId, Integer> load) {
    List<NodeId> wanted = new ArrayList<>(set.replicas());
    wanted.remove(lost);
    if (targets.isEmpty()) {
      return Optional.empty();
    }
    NodeId next =
        best(
                sites.preferred(targets, wanted, set.replicas().size()),
                records(online, wanted),
                records(online, set.witnesses()),
                load)
            .node();
    load.merge(next, 1, Integer::sum);
    wanted.add(next);
    return Optional.of(set.wanting(wanted, set.witness()));
  }

  private static Map<NodeId, Integer> load(List<ReplicaSet> known) {
    Map<NodeId, Integer> load = new HashMap<>();
    known.forEach(s -> s.replicas().forEach(n -> load.merge(n, 1, Integer::sum)));
    return load;
  }

  static List<NodeRegistration> records(List<NodeRegistration> all, List<NodeId> nodes) {
    return all.stream().filter(s -> nodes.contains(s.node())).toList();
  }

  /**
   * Picks an OSD, preferring free space, then the host and zone with the fewest members, then the
   * lowest load. A witness is promoted only if no other OSD is placed as well, because the set then
   * needs a new one.
   */
  private static NodeRegistration best(
      List<NodeRegistration> candidates,
      List<NodeRegistration> others,
      List<NodeRegistration> witnesses,
      Map<NodeId, Integer> load) {
    record Domain(String host, String zone) {}
    record Sharing(long hosts, long zones, FailureDomainOverlap withWitnesses) {}
    record Ranked(NodeRegistration osd, Sharing sharing, double cost) {}
    // Computed once for each host, since a rebalancing pass ranks all OSDs for every replica.
    Map<Domain, Sharing> byDomain = new HashMap<>();
    Function<NodeRegistration, Sharing> sharing =
        s ->
            byDomain.computeIfAbsent(
                new Domain(s.host(), s.zone()),
                domain ->
                    new Sharing(
                        others.stream().filter(o -> onOneHost(o, s)).count(),
                        others.stream().filter(o -> inOneZone(o, s)).count(),
                        FailureDomainOverlap.of(witnesses, s)));
    return candidates.stream()
        .map(s -> new Ranked(s, sharing.apply(s), cost(s, load.getOrDefault(s.node(), 0) + 1)))
        .min(
            Comparator.comparing((Ranked r) -> !r.osd().hasRoom())
                .thenComparingLong(r -> r.sharing().hosts())
                .thenComparingLong(r -> r.sharing().zones())
                .thenComparing(r -> isFull(r.osd()))
                .thenComparing(r -> witnesses.contains(r.osd()))
                .thenComparing(r -> r.sharing().withWitnesses())
                .thenComparingDouble(Ranked::cost)
                .thenComparing(r -> r.osd().node().toString()))
        .map(Ranked::osd)
        .orElseThrow();
  }

  /** Chooses the members of a new set; none if that would break the host rule. */
  private static List<NodeId> choose(
      SiteRule sites,
      HostRule hosts,
      List<NodeRegistration> online,
      int members,
      Map<NodeId, Integer> load) {
    List<NodeRegistration> left = new ArrayList<>(online);
    List<NodeRegistration> chosen = new ArrayList<>();
    while (chosen.size() < members) {
      List<NodeRegistration> admitted = hosts.admitted(left, nodes(chosen), members);
      if (admitted.isEmpty()) {
        return List.of();
      }
      NodeRegistration next =
          best(
              sites.preferred(admitted, List.copyOf(nodes(chosen)), members),
              chosen,
              List.of(),
              load);
      left.remove(next);
      chosen.add(next);
    }
    return chosen.stream().map(NodeRegistration::node).toList();
  }

  private static boolean onOneHost(NodeRegistration a, NodeRegistration b) {
    return a.host().equals(b.host());
  }

  /** Whether two OSDs share a zone. Without configured zones, each host is a zone. */
  private static boolean inOneZone(NodeRegistration a, NodeRegistration b) {
    boolean bothHaveZones = !a.zone().isEmpty() && !b.zone().isEmpty();
    return bothHaveZones ? a.zone().equals(b.zone()) : onOneHost(a, b);
  }

  /**
   * The marginal cost of an OSD's last set, which is equal on all OSDs if load is proportional to
   * capacity.
   */
  private static double cost(NodeRegistration s, int sets) {
    return (2 * sets - 1) / (double) Math.max(1, s.capacityBytes());
  }

  // ---- rebalancing healthy sets

  /**
   * How many failure domains the members of a set share.
   *
   * @param hosts pairs on one host
   * @param zones pairs in one zone
   */
  record FailureDomainOverlap(long hosts, long zones) implements Comparable<FailureDomainOverlap> {
    static FailureDomainOverlap of(List<NodeRegistration> members, NodeRegistration added) {
      return of(Stream.concat(members.stream(), Stream.of(added)).toList());
    }

    static FailureDomainOverlap of(List<NodeRegistration> members) {
      long hosts = 0;
      long zones = 0;
      for (int i = 0; i < members.size(); i++) {
        for (int j = 0; j < i; j++) {
          hosts += onOneHost(members.get(i), members.get(j)) ? 1 : 0;
          zones += inOneZone(members.get(i), members.get(j)) ? 1 : 0;
        }
      }
      return new FailureDomainOverlap(hosts, zones);
    }

    @Override
    public int compareTo(FailureDomainOverlap o) {
      return hosts == o.hosts ? Long.compare(zones, o.zones) : Long.compare(hosts, o.hosts);
    }
  }

  /**
   * A candidate move of one replica to a better OSD.
   *
   * @param siteGain the reduction in replicas that are in the wrong site
   * @param overlapReduction the reduction in shared failure domains
   * @param gain the improvement in balance between the two OSDs
   */
  private record Move(
      ReplicaSet set,
      NodeId from,
      NodeId to,
      int siteGain,
      FailureDomainOverlap overlapReduction,
      double gain) {}

  /**
   * Whether no set is actively changing its members.
   *
   * @param online the online OSDs
   */
  static boolean isStable(List<ReplicaSet> known, List<NodeRegistration> online) {
    Set<NodeId> present = nodes(online);
    Set<NodeId> full = full(online);
    return known.stream().noneMatch(s -> isBackfilling(s, present, full));
  }

  /**
   * Plans the next move of a healthy replica: first off a draining OSD, then into the right site,
   * then out of a shared host or zone, then from an overloaded OSD to an underloaded one. A replica
   * also leaves an OSD that has lost a required label. One replica moves at a time, and only while
   * no other change is active. Each move improves the placement, so the process terminates.
   *
   * @param online the online OSDs
   * @param drains whether an OSD is being drained
   * @param balances whether replicas also move for reasons other than draining and the host rule
   * @param bytes the size of a set, or 0 if unknown
   */
  static Optional<ReplicaSet> move(
      SetPlacementRules rules,
      List<ReplicaSet> known,
      List<NodeRegistration> online,
      Predicate<NodeId> drains,
      boolean balances,
      ToLongFunction<ReplicaSet> bytes) {
    if (!isStable(known, online)) {
      return Optional.empty();
    }
    Map<NodeId, Integer> load = load(known);
    List<NodeRegistration> targets = online.stream().filter(s -> !drains.test(s.node())).toList();
    List<ReplicaSet> changing = changing(known);
    Optional<Move> best = Optional.empty();
    for (ReplicaSet set : known) {
      List<NodeId> members = set.keepers().members();
      List<NodeRegistration> present = records(online, members);
      if (!set.keepers().isSettled() || present.size() < members.size()) {
        continue; // do not move a degraded or changing set
      }
      List<String> overloaded = rules.hosts().apply(set).overloadedHosts(set);
      for (NodeRegistration from : records(present, set.replicas())) {
        boolean leaves = drains.test(from.node()) || rules.evicts(set, from.node());
        boolean breaksRule = overloaded.contains(from.host());
        if (leaves || ((balances || breaksRule) && rules.mayRebalance(set))) {
          List<NodeRegistration> withSpace =
              rules.successors(set, from.node()::equals, targets).stream()
                  .filter(
                      t ->
                          (t.hasRoom() || (breaksRule && bytes.applyAsLong(set) > 0))
                              && fits(t, set, changing.stream(), bytes))
                  .toList();
          best =
              better(
                  best,
                  bestMove(rules.sites(set), set, present, from, withSpace, load, leaves),
                  drains);
        }
      }
    }
    return best.map(m -> m.set().wanting(replicasAfter(m), m.set().witness()));
  }

  private static List<NodeId> replicasAfter(Move m) {
    return m.set().replicas().stream().map(n -> n.equals(m.from()) ? m.to() : n).toList();
  }

  private static Optional<Move> better(
      Optional<Move> one, Optional<Move> other, Predicate<NodeId> drains) {
    return Stream.concat(one.stream(), other.stream())
        .max(
            Comparator.comparing((Move m) -> drains.test(m.from()))
                .thenComparing(Move::siteGain)
                .thenComparing(Move::overlapReduction)
                .thenComparing(Move::gain));
  }

  private static Optional<Move> bestMove(
      SiteRule sites,
      ReplicaSet set,
      List<NodeRegistration> voters,
      NodeRegistration from,
      List<NodeRegistration> candidates,
      Map<NodeId, Integer> load,
      boolean leaves) {
    List<NodeRegistration> members = records(voters, set.replicas());
    List<NodeRegistration> others = members.stream().filter(m -> !m.equals(from)).toList();
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    List<NodeId> staying = List.copyOf(nodes(others));
    NodeRegistration to =
        best(
            sites.preferred(candidates, staying, members.size()),
            others,
            records(voters, set.witnesses()),
            load);
    int siteGain = sites.misplaced(staying, from.node()) - sites.misplaced(staying, to.node());
    FailureDomainOverlap now = FailureDomainOverlap.of(members);
    FailureDomainOverlap then = FailureDomainOverlap.of(others, to);
    double gain =
        cost(from, load.getOrDefault(from.node(), 0))
            - cost(to, load.getOrDefault(to.node(), 0) + 1);
    int compared = siteGain != 0 ? -siteGain : then.compareTo(now);
    return leaves || compared < 0 || (compared == 0 && gain > 0)
        ? Optional.of(
            new Move(
                set,
                from.node(),
                to.node(),
                siteGain,
                new FailureDomainOverlap(now.hosts() - then.hosts(), now.zones() - then.zones()),
                gain))
        : Optional.empty();
  }
}
