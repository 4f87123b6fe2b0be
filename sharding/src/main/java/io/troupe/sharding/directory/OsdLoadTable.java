package io.troupe.sharding.directory;

import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.actors.id.NodeId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * The loads of the online OSDs while a plan is made. It keeps the OSDs of each site and zone sorted
 * by fill, so that a choice looks at a few of them, whatever the size of the cluster. Pure.
 */
final class OsdLoadTable {
  /** A choice compares about this many suitable OSDs. */
  private static final int SHORTLIST = 16;

  /** With fewer OSDs, each has most others as peers anyway. */
  private static final int MIN_OSDS_TO_SPREAD = 128;

  /** In weights of an empty set. It reorders only OSDs that are almost equally full. */
  private static final double JITTER = 0.2;

  private record Domain(String site, String zone) {}

  private record Ranked(OsdLoad osd, long hosts, long zones, FailureDomainOverlap withWitnesses) {}

  private final Map<NodeId, OsdLoad> osds = new LinkedHashMap<>();
  private final Map<Domain, NavigableSet<OsdLoad>> domains = new LinkedHashMap<>();
  private final Function<NodeId, String> siteOf;
  private final ToLongFunction<ReplicaSet> bytes;
  private final ToLongFunction<ReplicaSet> weights;

  /** An empty set weighs this much, so that sets without data spread by their number. */
  final long minWeightBytes;

  private OsdLoadTable(
      Function<NodeId, String> siteOf,
      List<ReplicaSet> sets,
      List<NodeRegistration> online,
      ToLongFunction<ReplicaSet> bytes,
      ToLongFunction<ReplicaSet> weights,
      long minWeightBytes) {
    this.siteOf = siteOf;
    this.bytes = bytes;
    this.weights = weights;
    this.minWeightBytes = minWeightBytes;
    online.forEach(osd -> osds.put(osd.node(), new OsdLoad(osd)));
    for (ReplicaSet set : sets) {
      long size = bytes(set);
      holders(set)
          .forEach(
              osd -> osd.spaceBytes = Math.min(osd.record.capacityBytes(), osd.spaceBytes + size));
      count(set, 1);
    }
    osds.values().forEach(osd -> domain(osd).add(osd));
  }

  /**
   * Weighs each set by its size. The copies in a coded set do not count, as they soon become
   * shards.
   *
   * @param bytes the size of a set, or 0 if unknown
   */
  static OsdLoadTable bySize(
      Function<NodeId, String> siteOf,
      List<ReplicaSet> sets,
      List<NodeRegistration> online,
      ToLongFunction<ReplicaSet> bytes) {
    long min = minWeightBytes(online);
    return new OsdLoadTable(
        siteOf,
        sets,
        online,
        bytes,
        set ->
            ReplicaSet.codeOf(set.number()).isPresent()
                ? min
                : Math.max(min, bytes.applyAsLong(set)),
        min);
  }

  /** Weighs each set by its size plus what it is going to receive. */
  static OsdLoadTable byFinalSize(
      Function<NodeId, String> siteOf,
      List<ReplicaSet> sets,
      List<NodeRegistration> online,
      ToLongFunction<ReplicaSet> bytes,
      ToLongFunction<ReplicaSet> room) {
    return new OsdLoadTable(
        siteOf,
        sets,
        online,
        bytes,
        set -> bytes.applyAsLong(set) + room.applyAsLong(set),
        minWeightBytes(online));
  }

  /** A quarter of the smallest bound. */
  private static long minWeightBytes(List<NodeRegistration> online) {
    return 1
        + online.stream().mapToLong(NodeRegistration::capacityBytes).min().orElse(0)
            / ReplicaSetBound.SETS_PER_DISK
            / 4;
  }

  long bytes(ReplicaSet set) {
    return bytes.applyAsLong(set);
  }

  long weightBytes(ReplicaSet set) {
    return weights.applyAsLong(set);
  }

  Collection<OsdLoad> all() {
    return osds.values();
  }

  /** Returns those of the nodes that are online. */
  List<OsdLoad> of(List<NodeId> nodes) {
    List<OsdLoad> found = new ArrayList<>(nodes.size());
    for (NodeId node : nodes) {
      OsdLoad osd = osds.get(node);
      if (osd != null) {
        found.add(osd);
      }
    }
    return found;
  }

  List<NodeRegistration> records(List<NodeId> nodes) {
    return of(nodes).stream().map(osd -> osd.record).toList();
  }

  /** Returns the online members that store a set's blocks. */
  List<OsdLoad> holders(ReplicaSet set) {
    List<OsdLoad> members = of(set.keepers().members());
    members.removeIf(osd -> set.witnesses().contains(osd.node()));
    return members;
  }

  /** Returns the member that a backfill reads from, if all are equally complete and near. */
  Optional<OsdLoad> source(ReplicaSet set) {
    return holders(set).stream().findFirst();
  }

  /** Whether a membership change is in progress and not blocked by an offline or full OSD. */
  boolean isBackfilling(ReplicaSet set) {
    PartitionRecord group = set.keepers();
    if (group.isSettled() || group.spare(osds::containsKey) < 0) {
      return false;
    }
    List<NodeId> joining =
        group.wanted().stream().filter(n -> !group.members().contains(n)).toList();
    return osds.keySet().containsAll(joining)
        && records(joining).stream().noneMatch(OsdLoad::isFull);
  }

  void add(ReplicaSet set) {
    recount(set, 1);
  }

  void replace(ReplicaSet before, ReplicaSet after) {
    recount(before, -1);
    recount(after, 1);
  }

  private void recount(ReplicaSet set, int sign) {
    List<OsdLoad> replicas = of(set.replicas());
    replicas.forEach(osd -> domain(osd).remove(osd));
    count(set, sign);
    replicas.forEach(osd -> domain(osd).add(osd));
  }

  private void count(ReplicaSet set, int sign) {
    long weight = weightBytes(set);
    boolean copies = false;
    for (OsdLoad osd : of(set.replicas())) {
      osd.weightBytes += sign * weight;
      if (sign > 0) {
        osd.sets.add(set);
      } else {
        osd.sets.removeIf(s -> s.number() == set.number());
      }
      if (isBackfillTarget(set, osd.node())) {
        copies = isBackfilling(set);
        osd.pendingBytes += sign * bytes(set);
        osd.incomingBackfills += copies ? sign : 0;
      }
    }
    if (copies) {
      source(set).ifPresent(osd -> osd.outgoingBackfills += sign);
    }
  }

  private static boolean isBackfillTarget(ReplicaSet set, NodeId replica) {
    List<NodeId> members = set.keepers().members();
    // A promoted witness is a member before it has the blocks.
    return !members.contains(replica)
        || (set.needsWitness()
            && members.containsAll(set.replicas())
            && !set.keepers().wanted().containsAll(members));
  }

  private NavigableSet<OsdLoad> domain(OsdLoad osd) {
    return domains.computeIfAbsent(
        new Domain(siteOf.apply(osd.node()), osd.record.zone()),
        d ->
            new TreeSet<>(
                Comparator.comparingDouble((OsdLoad o) -> cost(o, minWeightBytes))
                    .thenComparing(o -> o.node().uuid())));
  }

  /**
   * The marginal cost of one more set. Its pseudo-random part changes with each set, because equal
   * disks would otherwise form the same groups again and again.
   */
  private double cost(OsdLoad osd, long weightBytes) {
    double random =
        new SplittableRandom(
                ((long) osd.node().uuid().hashCode() << Integer.SIZE) + osd.sets.size())
            .nextDouble();
    return osd.fill(weightBytes / 2.0 + JITTER * minWeightBytes * (random - 0.5));
  }

  /**
   * A place for a replica.
   *
   * @param others the set's other replicas
   * @param size the final number of replicas
   * @param needsRoom whether OSDs over 90 % full come last, because the set's size is unknown
   */
  record Vacancy(
      SiteRule sites,
      List<NodeId> others,
      List<NodeId> witnesses,
      int size,
      long weightBytes,
      boolean needsRoom,
      boolean isOfNewSet) {}

  /** Returns the place that a replica leaves. */
  Vacancy vacancy(SiteRule sites, ReplicaSet set, NodeId leaving) {
    return new Vacancy(
        sites,
        set.replicas().stream().filter(n -> !n.equals(leaving)).toList(),
        set.witnesses(),
        set.replicas().size(),
        weightBytes(set),
        bytes(set) == 0,
        false);
  }

  /**
   * Picks an OSD, preferring the right site, then the host and zone with the fewest members, then
   * few backfills, then new peers, then the lowest fill. A witness is promoted only if no other OSD
   * is placed as well, because the set then needs a new one.
   */
  Optional<OsdLoad> best(Vacancy vacancy, Predicate<OsdLoad> isCandidate) {
    List<OsdLoad> others = of(vacancy.others());
    List<NodeRegistration> witnesses = records(vacancy.witnesses());
    Map<NodeId, Integer> sharedSets = new HashMap<>();
    if (osds.size() >= MIN_OSDS_TO_SPREAD) {
      for (OsdLoad osd : others) {
        for (ReplicaSet set : osd.sets) {
          for (NodeId peer : set.replicas()) {
            sharedSets.merge(peer, 1, Integer::sum);
          }
        }
      }
    }
    return vacancy
        .sites()
        .preferred(shortlist(others, isCandidate), vacancy.others(), vacancy.size())
        .stream()
        .map(s -> rank(Objects.requireNonNull(osds.get(s.node())), others, witnesses))
        .min(
            Comparator.comparing((Ranked r) -> vacancy.needsRoom() && !r.osd().record.hasRoom())
                .thenComparingLong(Ranked::hosts)
                .thenComparingLong(Ranked::zones)
                .thenComparing(r -> OsdLoad.isFull(r.osd().record))
                .thenComparing(r -> vacancy.witnesses().contains(r.osd().node()))
                .thenComparing(Ranked::withWitnesses)
                // A new set copies nothing.
                .thenComparingInt(r -> vacancy.isOfNewSet() ? 0 : r.osd().backfills())
                .thenComparingInt(r -> sharedSets.getOrDefault(r.osd().node(), 0))
                .thenComparingDouble(r -> cost(r.osd(), vacancy.weightBytes())))
        .map(Ranked::osd);
  }

  private static Ranked rank(OsdLoad osd, List<OsdLoad> others, List<NodeRegistration> witnesses) {
    long hosts = 0;
    long zones = 0;
    for (OsdLoad other : others) {
      boolean sharesHost = other.host.equals(osd.host);
      hosts += sharesHost ? 1 : 0;
      zones += FailureDomainOverlap.inOneZone(other.record, osd.record, sharesHost) ? 1 : 0;
    }
    return new Ranked(
        osd,
        hosts,
        zones,
        witnesses.isEmpty()
            ? FailureDomainOverlap.NONE
            : FailureDomainOverlap.of(witnesses, osd.record));
  }

  /** Returns each domain's emptiest candidates, up to a few that are idle and on other hosts. */
  private List<NodeRegistration> shortlist(List<OsdLoad> others, Predicate<OsdLoad> isCandidate) {
    List<String> hosts = others.stream().map(osd -> osd.host).toList();
    List<NodeRegistration> found = new ArrayList<>();
    for (NavigableSet<OsdLoad> domain : domains.values()) {
      int left = Math.max(SHORTLIST / 4, SHORTLIST / domains.size());
      for (OsdLoad osd : domain) {
        if (!others.contains(osd) && isCandidate.test(osd)) {
          found.add(osd.record);
          if (osd.backfills() == 0 && !hosts.contains(osd.host) && --left == 0) {
            break;
          }
        }
      }
    }
    return found;
  }
}
