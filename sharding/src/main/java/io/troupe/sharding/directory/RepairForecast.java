package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterPolicies;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.Role;
import io.troupe.actors.fs.Redundancy;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.sharding.PlacementEvaluator;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Runs the DIR's planner on a cluster view, to tell which replicas it could not place, and why. It
 * covers no shards, and assumes that placement plug-ins allow every OSD. Pure; for one thread.
 */
public final class RepairForecast {
  /** Why a replica cannot be placed. */
  public enum Cause {
    NO_QUORUM,
    SITE_OFFLINE,
    /** Each OSD that the set's policy allows has a replica already. */
    NO_OSD,
    /** The remaining OSDs would break the host rule. */
    NO_HOST,
    NO_SPACE
  }

  /**
   * A replica that cannot be placed.
   *
   * @param bytes the size of the set, or 0 if unknown
   * @param host the replica's present host, where another disk could take it; empty if unknown or
   *     not allowed
   */
  public record Obstacle(int set, Cause cause, long bytes, Optional<String> host) {}

  /** The loss of an OSD, and what would prevent its repair. */
  public record Loss(NodeRegistration osd, List<Obstacle> obstacles) {
    public List<Obstacle> withoutSpace() {
      return obstacles.stream().filter(o -> o.cause() == Cause.NO_SPACE).toList();
    }
  }

  /** Bounds the work. The disks of further hosts are smaller or emptier. */
  private static final int MAX_LOSSES = 32;

  private final ClusterView view;
  private final SetPlacementRules rules;
  private final Map<Integer, Long> bytesBySet = new HashMap<>();
  private final OsdLoadTable loads;

  public RepairForecast(ClusterView view, ClusterPolicies policies, List<PartitionStatus> reports) {
    this.view = view;
    this.rules =
        SetPlacementRules.of(
            view, policies, new PlacementEvaluator(PolicyRegistry.withBuiltIn(List.of()), () -> 0));
    reports.forEach(p -> bytesBySet.put(ReplicaSet.ofLog(p.partition()), p.bytes()));
    loads = OsdLoadTable.bySize(rules.siteOf(), view.sets(), online(s -> true), this::bytes);
  }

  /**
   * Returns the loss of each host's largest disk with replicas, the largest first. Among equal
   * disks, the fullest counts.
   */
  public List<Loss> lossesOfLargestDisks() {
    Map<String, OsdLoad> largest = new LinkedHashMap<>();
    loads.all().stream()
        .filter(osd -> !osd.sets.isEmpty())
        .sorted(
            Comparator.comparingLong((OsdLoad osd) -> -osd.record.capacityBytes())
                .thenComparingLong(osd -> osd.record.freeBytes()))
        .forEach(osd -> largest.putIfAbsent(osd.host, osd));
    return largest.values().stream()
        .limit(MAX_LOSSES)
        .map(osd -> new Loss(osd.record, afterLossOf(osd.node()::equals, List.copyOf(osd.sets))))
        .toList();
  }

  /**
   * Plans all repairs for the loss of these OSDs, and returns an obstacle for each set that stays
   * degraded.
   */
  public List<Obstacle> afterLossOf(Predicate<NodeId> isLost) {
    return afterLossOf(
        isLost,
        view.sets().stream().filter(set -> set.replicas().stream().anyMatch(isLost)).toList());
  }

  private List<Obstacle> afterLossOf(Predicate<NodeId> isLost, List<ReplicaSet> affected) {
    List<NodeRegistration> online = online(s -> !isLost.test(s.record().node()));
    ReplicaSetRepair repair = new ReplicaSetRepair(rules, loads, online, targets(isLost), isLost);
    Map<Integer, ReplicaSet> sets = new LinkedHashMap<>();
    affected.forEach(set -> sets.put(set.number(), set));
    List<ReplicaSet> changed = affected;
    // Each round replaces one member of a set.
    for (int round = 0; round < Redundancy.MAX_COPIES && !changed.isEmpty(); round++) {
      changed = repair.plan(changed, Integer.MAX_VALUE, osd -> false);
      changed.forEach(set -> sets.put(set.number(), set));
    }
    affected.forEach(set -> loads.replace(sets.getOrDefault(set.number(), set), set));
    return sets.values().stream()
        .flatMap(
            set ->
                set.replicas().stream()
                    .filter(isLost)
                    .limit(1)
                    .map(lost -> obstacle(set, lost, repairCause(set, lost, isLost, online))))
        .toList();
  }

  /** Returns why a healthy replica cannot leave its OSD, if it cannot. */
  public Optional<Obstacle> obstacleToMove(ReplicaSet set, NodeId from) {
    return successors(set, from::equals)
            .anyMatch(osd -> ReplicaSetBalancer.hasSpace(osd, bytes(set), true))
        ? Optional.empty()
        : Optional.of(obstacle(set, from, targetCause(set, from::equals)));
  }

  /**
   * Returns the hosts to which a set would move a replica in order to keep the host rule; none if
   * it keeps the rule.
   */
  public List<String> separatingHosts(ReplicaSet set) {
    return rules.hosts().apply(set).overloadedHosts(set).isEmpty()
        ? List.of()
        : successors(set, osd -> false).map(osd -> osd.host).distinct().sorted().toList();
  }

  private Cause repairCause(
      ReplicaSet set, NodeId lost, Predicate<NodeId> isLost, List<NodeRegistration> online) {
    if (set.keepers().spare(n -> !isLost.test(n) && !loads.of(List.of(n)).isEmpty()) < 0) {
      return Cause.NO_QUORUM;
    }
    return rules.sites(set).isCutOff(lost, online) ? Cause.SITE_OFFLINE : targetCause(set, isLost);
  }

  private Cause targetCause(ReplicaSet set, Predicate<NodeId> leaves) {
    if (successors(set, leaves).findAny().isPresent()) {
      return Cause.NO_SPACE;
    }
    return rules.allowed(set, targets(leaves)).stream().allMatch(t -> set.storesBlocks(t.node()))
        ? Cause.NO_OSD
        : Cause.NO_HOST;
  }

  private Stream<OsdLoad> successors(ReplicaSet set, Predicate<NodeId> leaves) {
    return view.services().stream()
        .filter(RepairForecast::isTarget)
        .flatMap(s -> loads.of(List.of(s.record().node())).stream())
        .filter(rules.successors(set, leaves));
  }

  private static boolean isTarget(RegisteredNode osd) {
    return !osd.drains() && osd.record().storageFault().isEmpty();
  }

  private Obstacle obstacle(ReplicaSet set, NodeId osd, Cause cause) {
    return new Obstacle(
        set.number(),
        cause,
        bytes(set),
        view.service(osd)
            .map(s -> s.record().host())
            .filter(host -> !rules.hosts().apply(set).overloadedHosts(set).contains(host)));
  }

  private List<NodeRegistration> targets(Predicate<NodeId> leaves) {
    return online(s -> isTarget(s) && !leaves.test(s.record().node()));
  }

  private List<NodeRegistration> online(Predicate<RegisteredNode> selected) {
    return view.online(Role.OSD).stream().filter(selected).map(RegisteredNode::record).toList();
  }

  private long bytes(ReplicaSet set) {
    long reported = bytesBySet.getOrDefault(set.number(), 0L);
    return reported > 0 ? reported : set.recordedBytes();
  }
}
