package io.troupe.sharding.directory;

import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Cancels the replacement of a replica that has returned and caught up before its successor votes.
 * Pure, and in memory only.
 *
 * <p>Only the target members change. A master removes no member until all target members are
 * complete, so a decision from an outdated report costs a backfill, but no data.
 */
final class ReplacementCanceller {
  /** After this time, the master's report describes the returned process and not the lost one. */
  private static final Duration MIN_UPTIME = Duration.ofSeconds(10);

  private record Member(int set, NodeId node) {}

  private final ServiceLiveness liveness;

  /** The members that are leaving because they were lost, as opposed to being rebalanced. */
  private Set<Member> lost = Set.of();

  ReplacementCanceller(ServiceLiveness liveness) {
    this.liveness = liveness;
  }

  /** Called every second; empty if there is nothing to cancel. */
  Optional<ClusterCatalogState> cancel(
      ClusterCatalogState state, List<PartitionStatus> reports, Instant now) {
    // A new master of the DIR does not know for how long an OSD has been offline.
    Predicate<NodeId> isLost =
        liveness
            .needsReplacement(state, now)
            .or(n -> !liveness.hasHeartbeat(n) && liveness.isSilent(n, now));
    lost =
        state.sets().stream()
            .flatMap(set -> leaving(set).map(n -> new Member(set.number(), n)))
            .filter(m -> lost.contains(m) || isLost.test(m.node()))
            .collect(Collectors.toSet());
    Set<NodeId> steady =
        liveness.eligibleOsds(state, now).stream()
            .filter(s -> liveness.isOnlineFor(s, MIN_UPTIME, now))
            .map(NodeRegistration::node)
            .collect(Collectors.toSet());
    List<ReplicaSet> restored = new ArrayList<>();
    for (ReplicaSet set : state.sets()) {
      List<NodeId> voters = set.keepers().members().stream().filter(set::storesBlocks).toList();
      // There are more of them once the successor votes, as a promoted witness does from the start.
      if (voters.size() == set.replicas().size()
          && leaving(set).findAny().isPresent()
          && leaving(set)
              .allMatch(
                  n ->
                      lost.contains(new Member(set.number(), n))
                          && steady.contains(n)
                          && isComplete(set, n, reports))) {
        restored.add(set.wanting(voters, set.witness()));
      }
    }
    return restored.isEmpty() ? Optional.empty() : Optional.of(state.with(restored));
  }

  private static Stream<NodeId> leaving(ReplicaSet set) {
    return set.keepers().members().stream()
        .filter(n -> !set.keepers().wanted().contains(n) && set.storesBlocks(n));
  }

  private static boolean isComplete(ReplicaSet set, NodeId node, List<PartitionStatus> reports) {
    return reports.stream()
        .filter(
            r ->
                ReplicaSet.ofLog(r.partition()) == set.number() && r.view() == set.keepers().view())
        .flatMap(r -> r.members().stream())
        .anyMatch(m -> m.node().equals(node) && m.isCompleteReplica());
  }
}
