package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/** Repairs, rebalances and adds replica sets as OSDs come and go. Pure; called every second. */
final class ReplicaSetMaintainer {
  /** Paces replica moves: finding one takes some milliseconds, and each may pause clients. */
  private static final Duration MOVE_INTERVAL = Duration.ofSeconds(5);

  /**
   * Sets are permanent, so they are created only for OSDs that have been continuously online this
   * long.
   */
  static final Duration MIN_STABLE_UPTIME = Duration.ofMinutes(1);

  /**
   * New sets spread best once all starting OSDs are online. A flapping OSD delays them by at most
   * this time.
   */
  static final Duration MAX_GROWTH_DELAY = Duration.ofMinutes(5);

  private final DirServiceSettings limits;
  private final ServiceLiveness liveness;
  private final ReplicaSetPlanner planner;
  private final CatalogSizeLimit sizeLimit;

  private final WitnessPlacement witnesses = new WitnessPlacement();
  private Instant nextMove = Instant.MIN;

  ReplicaSetMaintainer(
      DirServiceSettings limits,
      ServiceLiveness liveness,
      ReplicaSetPlanner planner,
      CatalogSizeLimit sizeLimit) {
    this.limits = limits;
    this.liveness = liveness;
    this.planner = planner;
    this.sizeLimit = sizeLimit;
  }

  /**
   * Takes a snapshot for a round of planning.
   *
   * @param reportedBytes the size of a set, or 0 if unknown
   */
  Round round(ClusterCatalogState state, ToLongFunction<ReplicaSet> reportedBytes, Instant now) {
    return new Round(state, reportedBytes, now);
  }

  /** A round may run on any thread, but only after the previous one has ended. */
  final class Round {
    private final ClusterCatalogState state;
    private final Instant now;
    private final ClusterView view;
    private final SetPlacementRules rules;
    private final List<NodeRegistration> online;
    private final List<NodeRegistration> eligible;
    private final Predicate<NodeId> needsReplacement;
    private final Map<Integer, Long> reportedBytes = new HashMap<>();

    /** The OSDs that should have a set each; none while more are starting. */
    private final List<NodeRegistration> steady;

    private Round(ClusterCatalogState state, ToLongFunction<ReplicaSet> bytes, Instant now) {
      this.state = state;
      this.now = now;
      view = planner.osdView(state, now);
      rules = planner.rules(view, state.policies());
      online = liveness.onlineOsds(state, now);
      eligible = liveness.eligibleOsds(state, now);
      needsReplacement = liveness.needsReplacement(state, now);
      state.sets().forEach(set -> reportedBytes.put(set.number(), bytes.applyAsLong(set)));
      List<NodeRegistration> stable =
          eligible.stream().filter(s -> liveness.isOnlineFor(s, MIN_STABLE_UPTIME, now)).toList();
      steady =
          (stable.size() == eligible.size()
                  || stable.stream().allMatch(s -> liveness.isOnlineFor(s, MAX_GROWTH_DELAY, now)))
              ? stable
              : List.of();
    }

    ReplicaSetPlan plan() {
      return new ReplicaSetPlan(state, grow(repairSets().or(this::addSets).orElse(state)));
    }

    /**
     * Replaces lost OSDs in replica sets, and then draining or overloaded ones. Empty if there is
     * nothing to do.
     */
    Optional<ClusterCatalogState> repairSets() {
      OsdLoadTable loads = loads();
      // A host in maintenance is the last resort, because its stop would interrupt the backfill.
      List<ReplicaSet> changed =
          new ReplicaSetRepair(rules, loads, online, eligible, needsReplacement)
              .plan(state.sets(), ReplicaSet.REPAIRS_PER_OSD, state.nodesInMaintenance()::contains);
      if (changed.isEmpty()) {
        changed = witnesses.changes(rules, state, eligible, needsReplacement, now);
      }
      if (changed.isEmpty() && !now.isBefore(nextMove)) {
        changed = moves(loads);
        // Drains are not paced, since an operator may be waiting.
        if (loads.of(state.draining()).stream().allMatch(osd -> osd.sets.isEmpty())) {
          nextMove = now.plus(MOVE_INTERVAL);
        }
      }
      return changed.isEmpty() ? Optional.empty() : Optional.of(state.with(changed));
    }

    private List<ReplicaSet> moves(OsdLoadTable loads) {
      Set<NodeId> leaving = new HashSet<>(state.draining());
      online.stream().filter(s -> s.storageFault().isPresent()).forEach(s -> leaving.add(s.node()));
      return new ReplicaSetBalancer(rules, loads, leaving::contains)
          .plan(state.sets(), !limits.balanceInterval().isZero() && state.maintenance().isEmpty());
    }

    /**
     * Adds sets up to the number of eligible OSDs, once the existing sets are rebalanced. Empty if
     * there is nothing to do.
     */
    Optional<ClusterCatalogState> addSets() {
      ClusterCatalogState next = state;
      for (List<ReplicaSet> kind : kinds(state)) {
        ReplicaSet sample = kind.getFirst();
        List<NodeRegistration> osds = rules.allowed(sample, steady);
        int needed = sample.redundancy().minOsds();
        if (kind.size() < osds.size()
            && needed <= osds.size()
            && rules.sites(sample).fits(osds, needed)) {
          List<ReplicaSet> more =
              ReplicaSetPlacement.missing(
                  rules.sites(sample),
                  rules.hosts().apply(sample),
                  next.sets(),
                  Set.copyOf(kind)::contains,
                  sample.redundancy(),
                  osds,
                  0);
          next = with(next, sample, more.stream().map(s -> s.beginning(true)).toList(), steady);
        }
      }
      return Optional.of(next)
          .filter(
              s ->
                  s.sets().size() > state.sets().size()
                      && state.maintenance().isEmpty()
                      && isRebalanced());
    }

    /** Records the sizes of the sets, and adds successors for those that fill up. */
    private ClusterCatalogState grow(ClusterCatalogState planned) {
      if (!ClusterFeature.BOUNDED_SETS.isEnabled(state.protocol())
          || planned.sets().size() > state.sets().size()) {
        return planned;
      }
      ReplicaSetGrowth growth = new ReplicaSetGrowth(rules, view, this::bytes);
      ClusterCatalogState next = planned.with(growth.resized(planned.sets()));
      List<NodeRegistration> staying =
          eligible.stream().filter(s -> !state.isInMaintenance(s)).toList();
      for (List<ReplicaSet> kind : kinds(next)) {
        ReplicaSet sample = kind.getFirst();
        next =
            with(
                next,
                sample,
                growth.successors(next.sets(), kind, rules.allowed(sample, staying)),
                staying);
      }
      return next;
    }

    /**
     * Groups the sets of the usable policies by policy and redundancy. Every existing redundancy
     * counts, since only the MRCs know which are in use.
     */
    private Collection<List<ReplicaSet>> kinds(ClusterCatalogState catalog) {
      return catalog.sets().stream()
          .filter(rules::mayRebalance)
          .collect(
              Collectors.groupingBy(
                  set -> Map.entry(rules.placement().apply(set), set.redundancy()),
                  LinkedHashMap::new,
                  Collectors.toList()))
          .values();
    }

    private ClusterCatalogState with(
        ClusterCatalogState catalog,
        ReplicaSet sample,
        List<ReplicaSet> created,
        List<NodeRegistration> osds) {
      if (created.isEmpty()) {
        return catalog;
      }
      ClusterCatalogState next =
          catalog.withNewSets(
              WitnessPlacement.forNew(rules.sites(sample), catalog, created, osds),
              rules.placement().apply(sample));
      return sizeLimit.isFull(next) ? catalog : next;
    }

    /**
     * Whether no set is moving or about to. Small sets are balanced by their number, so empty sets
     * would use up the share of new OSDs. A set with an offline member may move once that member
     * returns.
     */
    private boolean isRebalanced() {
      OsdLoadTable loads = loads();
      return state.sets().stream().noneMatch(loads::isBackfilling)
          && state.sets().stream()
              .flatMap(s -> s.keepers().keepers().stream())
              .allMatch(needsReplacement.or(ReplicaSetPlacement.nodes(online)::contains))
          && moves(loads).isEmpty();
    }

    private OsdLoadTable loads() {
      return OsdLoadTable.bySize(rules.siteOf(), state.sets(), online, this::bytes);
    }

    /** A new master of the DIR has only the recorded sizes at first. */
    private long bytes(ReplicaSet set) {
      long reported = reportedBytes.getOrDefault(set.number(), 0L);
      return reported > 0 ? reported : set.recordedBytes();
    }
  }
}
