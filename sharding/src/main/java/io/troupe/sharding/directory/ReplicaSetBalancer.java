package io.troupe.sharding.directory;

import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Plans moves of healthy replicas. A move starts only between OSDs that have no other backfill.
 * Each move improves the placement, so the process terminates. Pure; for one use.
 */
final class ReplicaSetBalancer {
  /** Reports of free space vary, which must not move a set back and forth. */
  private static final double MIN_FILL_RATIO = 1.02;

  /** A smaller difference in fill is left to the placement of new files. */
  private static final double MIN_FILL_GAP = 0.02;

  /** Above this fill, an OSD has no space for a full set. */
  private static final double CROWDED_FILL = 1 - 1.0 / ReplicaSetBound.SETS_PER_DISK;

  /** Why a replica may move, the most urgent first. */
  private enum Reason {
    /** Its OSD is draining or has lost a required label. */
    LEAVES,
    WRONG_SITE,
    BREAKS_HOST_RULE,
    /** Its OSD is nearly full, and a degraded set may need the space. */
    MAKES_ROOM,
    SHARES_DOMAIN,
    BALANCE
  }

  private record Replica(
      ReplicaSet set,
      List<OsdLoad> all,
      OsdLoad osd,
      Reason reason,
      double fill,
      long weightBytes) {}

  private final SetPlacementRules rules;
  private final OsdLoadTable loads;
  private final Predicate<NodeId> drains;

  /** The OSDs that could take a replica at the start of the round, the emptiest first. */
  private final List<OsdLoad> idle;

  private final double lowestDensity;

  ReplicaSetBalancer(SetPlacementRules rules, OsdLoadTable loads, Predicate<NodeId> drains) {
    this.rules = rules;
    this.loads = loads;
    this.drains = drains;
    idle =
        loads.all().stream()
            .filter(osd -> osd.backfills() == 0 && osd.record.hasRoom() && !drains.test(osd.node()))
            .sorted(Comparator.comparingDouble(osd -> osd.fill(0)))
            .toList();
    lowestDensity = idle.stream().mapToDouble(osd -> density(osd, 0.5)).min().orElse(0);
  }

  /**
   * Returns the sets that move a replica now.
   *
   * @param balances whether replicas also move for reasons other than draining and the host rule
   */
  List<ReplicaSet> plan(List<ReplicaSet> sets, boolean balances) {

    List<Replica> replicas = new ArrayList<>();
    boolean isAnyDegraded =
        sets.stream().anyMatch(set -> loads.of(set.replicas()).size() < set.replicas().size());
    sets.forEach(set -> addMovable(set, balances, isAnyDegraded, replicas));
    replicas.sort(
        Comparator.comparing(Replica::reason)
            .thenComparingDouble(r -> -r.fill())
            .thenComparingLong(r -> -r.weightBytes()));
    Map<Integer, ReplicaSet> moved = new LinkedHashMap<>();
    Set<OsdLoad> relieved = new HashSet<>();
    for (Replica replica : replicas) {
      ReplicaSet set = replica.set();
      if (moved.containsKey(set.number())
          || (replica.reason() == Reason.BALANCE
              && (relieved.contains(replica.osd()) || !mayBalance(replica)))
          || loads.source(set).filter(osd -> osd.backfills() == 0).isEmpty()) {
        continue;
      }
      target(replica)
          .ifPresent(
              to -> {
                ReplicaSet next =
                    set.wanting(
                        set.replicas().stream()
                            .map(n -> n.equals(replica.osd().node()) ? to.node() : n)
                            .toList(),
                        set.witness());
                loads.replace(set, next);
                moved.put(set.number(), next);
                relieved.add(replica.osd());
              });
    }
    return List.copyOf(moved.values());
  }

  private void addMovable(
      ReplicaSet set, boolean balances, boolean isAnyDegraded, List<Replica> replicas) {
    List<NodeId> members = set.keepers().members();
    if (!set.keepers().isSettled() || loads.of(members).size() < members.size()) {
      return; // do not move a degraded or changing set
    }
    List<OsdLoad> all = loads.of(set.replicas());
    boolean shares = shareADomain(all);
    List<String> overloaded = shares ? rules.hosts().apply(set).overloadedHosts(set) : List.of();
    boolean isMisplaced = rules.sites(set).misplaced(set.replicas()) > 0;
    for (OsdLoad osd : all) {
      Reason reason;
      if (drains.test(osd.node()) || rules.evicts(set, osd.node())) {
        reason = Reason.LEAVES;
      } else if (!rules.mayRebalance(set) || !(balances || overloaded.contains(osd.host))) {
        continue;
      } else if (isMisplaced) {
        reason = Reason.WRONG_SITE;
      } else if (overloaded.contains(osd.host)) {
        reason = Reason.BREAKS_HOST_RULE;
      } else if (isAnyDegraded && osd.fill(0) > CROWDED_FILL) {
        reason = Reason.MAKES_ROOM;
      } else {
        reason = shares ? Reason.SHARES_DOMAIN : Reason.BALANCE;
      }
      long weight = loads.weightBytes(set);
      if (reason != Reason.BALANCE) {
        replicas.add(new Replica(set, all, osd, reason, osd.fill(0), weight));
      }
      Replica balancing = new Replica(set, all, osd, Reason.BALANCE, osd.fill(0), weight);
      if (balances && reason != Reason.LEAVES && mayBalance(balancing)) {
        replicas.add(balancing);
      }
    }
  }

  private static boolean shareADomain(List<OsdLoad> osds) {
    for (int i = 0; i < osds.size(); i++) {
      for (int j = 0; j < i; j++) {
        if (osds.get(i).host.equals(osds.get(j).host)
            || FailureDomainOverlap.inOneZone(osds.get(i).record, osds.get(j).record, false)) {
          return true;
        }
      }
    }
    return false;
  }

  /** A quick test that rules out most moves: is there a better OSD on a suitable host? */
  private boolean mayBalance(Replica replica) {
    for (OsdLoad to : idle) {
      if (to.backfills() > 0) {
        continue;
      }
      if (!evensOut(replica, to.fill(0), lowestDensity)) {
        return false;
      }
      if (evensOut(replica, to.fill(replica.weightBytes() / 2.0), density(to, 0.5))
          && !addsSharing(replica, to)) {
        return true;
      }
    }
    return false;
  }

  private boolean addsSharing(Replica replica, OsdLoad to) {
    int added = 0;
    for (OsdLoad other : replica.all()) {
      if (other.equals(to)) {
        return true;
      }
      if (!other.equals(replica.osd())) {
        added +=
            (other.host.equals(to.host) ? 1 : 0) - (other.host.equals(replica.osd().host) ? 1 : 0);
      }
    }
    return added > 0;
  }

  private Optional<OsdLoad> target(Replica replica) {
    ReplicaSet set = replica.set();
    NodeId from = replica.osd().node();
    long bytes = loads.bytes(set);
    boolean isUrgent = replica.reason().compareTo(Reason.SHARES_DOMAIN) < 0;
    OsdLoadTable.Vacancy vacancy = loads.vacancy(rules.sites(set), set, from);
    return loads
        .best(
            vacancy,
            rules
                .successors(set, from::equals)
                .and(osd -> !drains.test(osd.node()) && hasSpace(osd, bytes, isUrgent)))
        .filter(to -> to.backfills() == 0 && improves(replica, vacancy, to));
  }

  /** An OSD that is over 90 % full takes only an urgent move of a known size. */
  static boolean hasSpace(OsdLoad osd, long bytes, boolean isUrgent) {
    return (osd.record.hasRoom() || (isUrgent && bytes > 0)) && osd.fitsWithMargin(bytes);
  }

  private boolean improves(Replica replica, OsdLoadTable.Vacancy vacancy, OsdLoad to) {
    if (replica.reason() == Reason.LEAVES) {
      return true;
    }
    List<NodeRegistration> others = loads.records(vacancy.others());
    int compared =
        Comparator.comparingInt(
                (OsdLoad osd) -> vacancy.sites().misplaced(vacancy.others(), osd.node()))
            .thenComparing(osd -> FailureDomainOverlap.of(others, osd.record))
            .compare(to, replica.osd());
    return compared < 0
        || (compared == 0
            && (replica.reason() == Reason.BALANCE || replica.reason() == Reason.MAKES_ROOM)
            && evensOut(replica, to.fill(replica.weightBytes() / 2.0), density(to, 0.5)));
  }

  /**
   * Whether a target with these marginal costs is better. A set with data moves to even out the
   * bytes. A nearly empty one must also even out the number of sets, or all new files would go to
   * the emptiest OSD.
   */
  private boolean evensOut(Replica replica, double targetFill, double targetDensity) {
    double fill = replica.osd().fill(-replica.weightBytes() / 2.0);
    return fill > targetFill * MIN_FILL_RATIO
        && (replica.weightBytes() > loads.minWeightBytes
            ? fill > targetFill + MIN_FILL_GAP
            : density(replica.osd(), -0.5) > targetDensity);
  }

  private static double density(OsdLoad osd, double addedSets) {
    return (osd.sets.size() + addedSets) / Math.max(1, osd.record.capacityBytes());
  }
}
