package io.troupe.sharding.directory;

import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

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
   * Replaces lost OSDs in replica sets, and then draining or overloaded ones. Empty if there is
   * nothing to do.
   *
   * @param bytes the size of a set, or 0 if unknown
   */
  Optional<ClusterCatalogState> repairSets(
      ClusterCatalogState state, ToLongFunction<ReplicaSet> bytes, Instant now) {
    if (state.sets().isEmpty()) {
      return Optional.empty();
    }
    List<NodeRegistration> online = liveness.onlineOsds(state, now);
    List<NodeRegistration> eligibleOsds = liveness.eligibleOsds(state, now);
    Function<List<NodeRegistration>, List<ReplicaSet>> repairOn =
        targets ->
            ReplicaSetPlacement.repair(
                planner.rules(state, now),
                state.sets(),
                online,
                targets,
                liveness.needsReplacement(state, now),
                bytes);
    // A host in maintenance is the last resort, because its stop would interrupt the backfill.
    List<NodeRegistration> staying =
        eligibleOsds.stream().filter(s -> !state.isInMaintenance(s)).toList();
    List<ReplicaSet> healed = repairOn.apply(staying);
    if (healed.isEmpty() && staying.size() < eligibleOsds.size()) {
      healed = repairOn.apply(eligibleOsds);
    }
    if (!healed.isEmpty()) {
      return Optional.of(state.with(healed));
    }
    List<ReplicaSet> witnessed =
        witnesses.changes(state, eligibleOsds, liveness.needsReplacement(state, now), now);
    if (!witnessed.isEmpty()) {
      return Optional.of(state.with(witnessed));
    }
    if (now.isBefore(nextMove) || !ReplicaSetPlacement.isStable(state.sets(), online)) {
      return Optional.empty();
    }
    Optional<ReplicaSet> moved = move(state, online, bytes, now);
    if (moved.isEmpty()
        || state.sets().stream()
            .flatMap(set -> set.replicas().stream())
            .noneMatch(state.draining()::contains)) {
      // drains are not paced, since an operator may be waiting
      nextMove = now.plus(MOVE_INTERVAL);
    }
    return moved.map(m -> state.with(List.of(m)));
  }

  private Optional<ReplicaSet> move(
      ClusterCatalogState state,
      List<NodeRegistration> online,
      ToLongFunction<ReplicaSet> bytes,
      Instant now) {
    Set<NodeId> leaving = new HashSet<>(state.draining());
    online.stream().filter(s -> s.storageFault().isPresent()).forEach(s -> leaving.add(s.node()));
    return ReplicaSetPlacement.move(
        planner.rules(state, now),
        state.sets(),
        online,
        leaving::contains,
        !limits.balanceInterval().isZero() && state.maintenance().isEmpty(),
        bytes);
  }

  /**
   * Adds sets up to the number of eligible OSDs, once the existing sets are rebalanced. Empty if
   * there is nothing to do.
   *
   * @param bytes the size of a set, or 0 if unknown
   */
  Optional<ClusterCatalogState> addSets(
      ClusterCatalogState state, ToLongFunction<ReplicaSet> bytes, Instant now) {
    List<NodeRegistration> eligibleOsds = liveness.eligibleOsds(state, now);
    List<NodeRegistration> steady =
        eligibleOsds.stream().filter(s -> liveness.isOnlineFor(s, MIN_STABLE_UPTIME, now)).toList();
    if (steady.size() < eligibleOsds.size()
        && !steady.stream().allMatch(s -> liveness.isOnlineFor(s, MAX_GROWTH_DELAY, now))) {
      return Optional.empty();
    }
    ClusterCatalogState next = state;
    for (String policy : usedPlacements(state)) {
      SetPlacementRules rules = planner.rules(next, now);
      Optional<ReplicaSet> sample =
          next.sets().stream()
              .filter(rules.hasPlacement(policy))
              .findFirst()
              .filter(rules::mayRebalance);
      if (sample.isPresent()) {
        SiteRule sites = rules.sites(sample.get());
        List<ReplicaSet> more =
            ReplicaSetPlacement.additionalSets(
                sites,
                rules.hosts().apply(sample.get()),
                next.sets(),
                rules.hasPlacement(policy),
                rules.allowed(sample.get(), steady));
        next = next.withNewSets(WitnessPlacement.forNew(sites, next, more, steady), policy);
      }
    }
    return Optional.of(next)
        .filter(
            s ->
                s.sets().size() > state.sets().size()
                    && state.maintenance().isEmpty()
                    && !sizeLimit.isFull(s)
                    && isRebalanced(state, bytes, now));
  }

  private static List<String> usedPlacements(ClusterCatalogState state) {
    return Stream.concat(
            Stream.of(""), state.policies().volumes().stream().map(v -> v.names().placement()))
        .distinct()
        .toList();
  }

  /**
   * Whether no set is moving or about to. Load is counted in replicas, so empty sets would use up
   * the share of new OSDs and leave the data on the old ones. A set with an offline member may move
   * once that member returns.
   */
  private boolean isRebalanced(
      ClusterCatalogState state, ToLongFunction<ReplicaSet> bytes, Instant now) {
    List<NodeRegistration> online = liveness.onlineOsds(state, now);
    Set<NodeId> onlineNodes = ReplicaSetPlacement.nodes(online);
    return ReplicaSetPlacement.isStable(state.sets(), online)
        && state.sets().stream()
            .flatMap(s -> s.keepers().keepers().stream())
            .allMatch(liveness.needsReplacement(state, now).or(onlineNodes::contains))
        && move(state, online, bytes, now).isEmpty();
  }
}
