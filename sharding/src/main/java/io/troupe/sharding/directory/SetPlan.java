package io.troupe.sharding.directory;

import io.troupe.actors.directory.OsdSet;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ServiceRecord;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Which OSDs keep content together. There are as many sets as OSDs, whatever the number of files:
 * then each can serve as much as the others, and for one that is lost several make up. A set is
 * spread over hosts and zones as far as there are any with room, and larger disks are in more sets.
 * Pure.
 */
final class SetPlan {
  /** Each has a log, and a lease. */
  private static final int MOST = 256;

  /** Of its space: who has less free takes nothing, whatever is to be filled. */
  private static final int PART_FULL = 50;

  private SetPlan() {}

  /**
   * The sets that are missing so that there are enough of that many members.
   *
   * @param known all sets that there are
   * @param online OSDs, at least as many as a set has members
   * @param least how many sets one file needs
   */
  static List<OsdSet> missing(
      List<OsdSet> known, int members, List<ServiceRecord> online, int least) {
    long there = known.stream().filter(s -> s.replicas().size() == members).count();
    int wanted = Math.max(least, Math.min(MOST, online.size()));
    int number = known.stream().mapToInt(OsdSet::number).max().orElse(0);
    Map<NodeId, Integer> load = load(known);
    List<OsdSet> more = new ArrayList<>();
    for (long i = there; i < wanted; i++) {
      List<NodeId> chosen = choose(online, members, load);
      chosen.forEach(n -> load.merge(n, 1, Integer::sum));
      more.add(new OsdSet(++number, PartitionRecord.first(chosen)));
    }
    return more;
  }

  /**
   * The sets that are missing since OSDs have come, for each number of members that some set has:
   * which of them files and directories ask for, only their MRCs know.
   *
   * @param staying OSDs
   */
  static List<OsdSet> grown(List<OsdSet> known, List<ServiceRecord> staying) {
    List<OsdSet> all = new ArrayList<>(known);
    known.stream()
        .mapToInt(s -> s.replicas().size())
        .distinct()
        .filter(members -> members <= staying.size())
        .forEach(members -> all.addAll(missing(all, members, staying, 0)));
    return all.stream().skip(known.size()).map(s -> s.beginning(true)).toList();
  }

  /**
   * The next sets that are to have others in the place of members that are gone, and of those to
   * come that are full or drain, and so never will have everything. Those that can lose the fewest
   * come first, and few at a time: copying takes from what clients get. One of which no majority is
   * there cannot change, and keeps nobody else waiting.
   *
   * @param online OSDs
   * @param takers those of them that may get something
   * @param gone for good, or for so long that nobody waits any more
   * @param bytes how much a set holds; 0 where nobody knows
   */
  static List<OsdSet> heal(
      List<OsdSet> known,
      List<ServiceRecord> online,
      List<ServiceRecord> takers,
      Predicate<NodeId> gone,
      ToLongFunction<OsdSet> bytes) {
    Map<NodeId, Integer> load = load(known);
    Set<NodeId> there = nodes(online);
    Set<NodeId> full = full(online);
    Set<NodeId> taking = nodes(takers);
    Predicate<NodeId> inVain = n -> full.contains(n) || (there.contains(n) && !taking.contains(n));
    List<OsdSet> changed = new ArrayList<>();
    long left =
        OsdSet.healedAtOnce(online.size())
            - known.stream().filter(s -> isFilling(s, there, full)).count();
    List<OsdSet> mostEndangeredFirst =
        known.stream()
            .filter(
                s -> lost(s, gone, inVain).isPresent() && s.keepers().spare(there::contains) >= 0)
            .sorted(
                Comparator.comparingLong((OsdSet s) -> s.keepers().spare(there::contains))
                    .thenComparing(s -> s.keepers().members().size()))
            .toList();
    for (OsdSet set : mostEndangeredFirst) {
      // Who was to take a place may be gone, too: that one is waited for by nobody.
      boolean isUnderWay = !set.keepers().isSettled();
      if (isUnderWay || left > 0) {
        List<ServiceRecord> withRoom =
            takers.stream()
                .filter(
                    t ->
                        bytes.applyAsLong(set) == 0
                            ? t.hasRoom() || mayFit(t, set, online, load)
                            : fits(t, set, Stream.concat(known.stream(), changed.stream()), bytes))
                .toList();
        Optional<OsdSet> healed =
            healed(set, lost(set, gone, inVain).orElseThrow(), online, withRoom, gone, load);
        healed.ifPresent(changed::add);
        left -= isUnderWay || healed.isEmpty() ? 0 : 1;
      }
    }
    return changed;
  }

  /**
   * Whose place is to be given to another one, if anybody's.
   *
   * @param inVain who will not get everything, if he has not yet
   */
  private static Optional<NodeId> lost(
      OsdSet set, Predicate<NodeId> gone, Predicate<NodeId> inVain) {
    List<NodeId> wanted = set.replicas();
    return wanted.stream()
        .filter(gone)
        .findFirst()
        .or(
            () ->
                wanted.stream()
                    .filter(n -> !set.keepers().members().contains(n) && inVain.test(n))
                    .findFirst());
  }

  static boolean isFull(ServiceRecord s) {
    return s.freeBytes() <= s.capacityBytes() / PART_FULL;
  }

  private static Set<NodeId> full(List<ServiceRecord> services) {
    return nodes(services.stream().filter(SetPlan::isFull).toList());
  }

  /**
   * Whether one has room for what the set holds, beside what it is still to get of others. Who is
   * full takes nothing of any set that it is in, and so ends what clients write to all of them.
   */
  private static boolean fits(
      ServiceRecord taker, OsdSet set, Stream<OsdSet> all, ToLongFunction<OsdSet> bytes) {
    long coming =
        all.filter(s -> s.number() != set.number() && isComing(s, taker.node()))
            .mapToLong(bytes)
            .sum();
    return taker.freeBytes() - taker.capacityBytes() / PART_FULL - coming > bytes.applyAsLong(set);
  }

  private static boolean isComing(OsdSet set, NodeId taker) {
    List<NodeId> members = set.keepers().members();
    // A promoted witness is a member before it has the blocks.
    boolean mayBePromoted =
        set.needsWitness()
            && members.containsAll(set.replicas())
            && !set.keepers().wanted().containsAll(members);
    return set.replicas().contains(taker) && (mayBePromoted || !members.contains(taker));
  }

  /**
   * The same where nobody has said how much that is: at most as much as its members hold of each of
   * theirs.
   */
  private static boolean mayFit(
      ServiceRecord taker, OsdSet set, List<ServiceRecord> online, Map<NodeId, Integer> load) {
    long bytes =
        records(online, set.keepers().members()).stream()
            .filter(s -> !set.witnesses().contains(s.node()))
            .mapToLong(
                s ->
                    (s.capacityBytes() - s.freeBytes())
                        / Math.max(1, load.getOrDefault(s.node(), 1)))
            .min()
            .orElse(0);
    return !isFull(taker) && taker.freeBytes() - taker.capacityBytes() / PART_FULL > bytes;
  }

  static Set<NodeId> nodes(List<ServiceRecord> services) {
    return services.stream().map(ServiceRecord::node).collect(Collectors.toSet());
  }

  /** Whether members change just now, and get on: nobody is away or full whom that waits for. */
  private static boolean isFilling(OsdSet set, Set<NodeId> there, Set<NodeId> full) {
    PartitionRecord keepers = set.keepers();
    return !keepers.isSettled()
        && keepers.spare(there::contains) >= 0
        && keepers.wanted().stream()
            .allMatch(
                n -> keepers.members().contains(n) || (there.contains(n) && !full.contains(n)));
  }

  /** With another one in the place of one that is lost; empty where there is nobody. */
  private static Optional<OsdSet> healed(
      OsdSet set,
      NodeId lost,
      List<ServiceRecord> online,
      List<ServiceRecord> takers,
      Predicate<NodeId> gone,
      Map<NodeId, Integer> load) {
    List<NodeId> wanted = new ArrayList<>(set.replicas());
    wanted.remove(lost);
    List<ServiceRecord> left =
        takers.stream().filter(s -> !set.storesBlocks(s.node()) && !gone.test(s.node())).toList();
    if (left.isEmpty()) {
      return Optional.empty();
    }
    NodeId next =
        best(left, records(online, wanted), records(online, set.witnesses()), load).node();
    load.merge(next, 1, Integer::sum);
    wanted.add(next);
    return Optional.of(set.wanting(wanted, set.witness()));
  }

  private static Map<NodeId, Integer> load(List<OsdSet> known) {
    Map<NodeId, Integer> load = new HashMap<>();
    known.forEach(s -> s.replicas().forEach(n -> load.merge(n, 1, Integer::sum)));
    return load;
  }

  static List<ServiceRecord> records(List<ServiceRecord> all, List<NodeId> nodes) {
    return all.stream().filter(s -> nodes.contains(s.node())).toList();
  }

  /**
   * One with room, on a host and in a zone that have the fewest of the set, and with least to do. A
   * witness is promoted only if no other OSD is placed as well, because the set then needs a new
   * one.
   */
  private static ServiceRecord best(
      List<ServiceRecord> candidates,
      List<ServiceRecord> others,
      List<ServiceRecord> witnesses,
      Map<NodeId, Integer> load) {
    return candidates.stream()
        .min(
            Comparator.comparing((ServiceRecord s) -> !s.hasRoom())
                .thenComparing(s -> others.stream().filter(o -> onOneHost(o, s)).count())
                .thenComparing(s -> others.stream().filter(o -> inOneZone(o, s)).count())
                .thenComparing(s -> witnesses.contains(s))
                .thenComparing(s -> Crowding.of(witnesses, s))
                .thenComparing(s -> cost(s, load.getOrDefault(s.node(), 0) + 1))
                .thenComparing(s -> s.node().toString()))
        .orElseThrow();
  }

  private static List<NodeId> choose(
      List<ServiceRecord> online, int members, Map<NodeId, Integer> load) {
    List<ServiceRecord> left = new ArrayList<>(online);
    List<ServiceRecord> chosen = new ArrayList<>();
    while (chosen.size() < members) {
      ServiceRecord next = best(left, chosen, List.of(), load);
      left.remove(next);
      chosen.add(next);
    }
    return chosen.stream().map(ServiceRecord::node).toList();
  }

  private static boolean onOneHost(ServiceRecord a, ServiceRecord b) {
    return a.host().equals(b.host());
  }

  /** Where no zone is said each host is one. */
  private static boolean inOneZone(ServiceRecord a, ServiceRecord b) {
    boolean said = !a.zone().isEmpty() && !b.zone().isEmpty();
    return said ? a.zone().equals(b.zone()) : onOneHost(a, b);
  }

  /** What the last of so many sets costs on an OSD: the same on all where each has its share. */
  private static double cost(ServiceRecord s, int sets) {
    return (2 * sets - 1) / (double) Math.max(1, s.capacityBytes());
  }

  // ---- moving what is whole

  /**
   * What members of a set have in common.
   *
   * @param hosts pairs on one host
   * @param zones pairs in one zone
   */
  record Crowding(long hosts, long zones) implements Comparable<Crowding> {
    static Crowding of(List<ServiceRecord> members, ServiceRecord added) {
      return of(Stream.concat(members.stream(), Stream.of(added)).toList());
    }

    static Crowding of(List<ServiceRecord> members) {
      long hosts = 0;
      long zones = 0;
      for (int i = 0; i < members.size(); i++) {
        for (int j = 0; j < i; j++) {
          hosts += onOneHost(members.get(i), members.get(j)) ? 1 : 0;
          zones += inOneZone(members.get(i), members.get(j)) ? 1 : 0;
        }
      }
      return new Crowding(hosts, zones);
    }

    @Override
    public int compareTo(Crowding o) {
      return hosts == o.hosts ? Long.compare(zones, o.zones) : Long.compare(hosts, o.hosts);
    }
  }

  /**
   * One place of one set that another OSD is better for.
   *
   * @param less what the set's members have less in common then; never negative
   * @param gain of the balance between the two OSDs
   */
  private record Move(OsdSet set, NodeId from, NodeId to, Crowding less, double gain) {}

  /**
   * Whether no set gets other members just now.
   *
   * @param online OSDs
   */
  static boolean isAtRest(List<OsdSet> known, List<ServiceRecord> online) {
    Set<NodeId> there = nodes(online);
    Set<NodeId> full = full(online);
    return known.stream().noneMatch(s -> isFilling(s, there, full));
  }

  /**
   * The next set that is to have another member in the place of one that is there: of one that
   * drains, then of one that shares its host or zone with another, then of one that is in more sets
   * than its share while an OSD that came later is in fewer. One at a time, and only when nothing
   * else is under way; each makes it better, so that it comes to an end.
   *
   * @param online OSDs
   * @param drains whether one is to hold nothing any more
   * @param balances whether places move for any other reason
   * @param bytes how much a set holds; 0 where nobody knows
   */
  static Optional<OsdSet> move(
      List<OsdSet> known,
      List<ServiceRecord> online,
      Predicate<NodeId> drains,
      boolean balances,
      ToLongFunction<OsdSet> bytes) {
    if (!isAtRest(known, online)) {
      return Optional.empty();
    }
    Map<NodeId, Integer> load = load(known);
    List<ServiceRecord> takers =
        online.stream().filter(s -> !drains.test(s.node()) && s.hasRoom()).toList();
    Optional<Move> best = Optional.empty();
    for (OsdSet set : known) {
      List<NodeId> members = set.keepers().members();
      List<ServiceRecord> there = records(online, members);
      if (!set.keepers().isSettled() || there.size() < members.size()) {
        continue; // it is not the time to have it copied for anything else
      }
      List<ServiceRecord> withRoom =
          takers.stream().filter(t -> fits(t, set, known.stream(), bytes)).toList();
      for (ServiceRecord from : records(there, set.replicas())) {
        boolean leaves = drains.test(from.node());
        if (leaves || balances) {
          best = better(best, bestMove(set, there, from, withRoom, load, leaves), drains);
        }
      }
    }
    return best.map(m -> m.set().wanting(exchanged(m), m.set().witness()));
  }

  private static List<NodeId> exchanged(Move m) {
    return m.set().replicas().stream().map(n -> n.equals(m.from()) ? m.to() : n).toList();
  }

  private static Optional<Move> better(
      Optional<Move> one, Optional<Move> other, Predicate<NodeId> drains) {
    return Stream.concat(one.stream(), other.stream())
        .max(
            Comparator.comparing((Move m) -> drains.test(m.from()))
                .thenComparing(Move::less)
                .thenComparing(Move::gain));
  }

  private static Optional<Move> bestMove(
      OsdSet set,
      List<ServiceRecord> voters,
      ServiceRecord from,
      List<ServiceRecord> takers,
      Map<NodeId, Integer> load,
      boolean leaves) {
    List<ServiceRecord> members = records(voters, set.replicas());
    List<ServiceRecord> others = members.stream().filter(m -> !m.equals(from)).toList();
    List<ServiceRecord> candidates = takers.stream().filter(t -> !members.contains(t)).toList();
    if (candidates.isEmpty()) {
      return Optional.empty();
    }
    ServiceRecord to = best(candidates, others, records(voters, set.witnesses()), load);
    Crowding now = Crowding.of(members);
    Crowding then = Crowding.of(others, to);
    double gain =
        cost(from, load.getOrDefault(from.node(), 0))
            - cost(to, load.getOrDefault(to.node(), 0) + 1);
    int compared = then.compareTo(now);
    return leaves || compared < 0 || (compared == 0 && gain > 0)
        ? Optional.of(
            new Move(
                set,
                from.node(),
                to.node(),
                new Crowding(now.hosts() - then.hosts(), now.zones() - then.zones()),
                gain))
        : Optional.empty();
  }
}
