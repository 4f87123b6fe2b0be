package io.troupe.sharding.directory;

import io.troupe.actors.directory.PartitionStatus;
import io.troupe.actors.directory.PendingLeadershipTransfers;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.id.PartitionId;
import io.troupe.sharding.reachability.BrokenLinks;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Records the reports that all masters send each second, and answers them with hand-overs. Pure.
 */
final class MasterReportHandler {
  private static final Duration SURVEY_TTL = Duration.ofMillis(200);

  /** What every answer needs to know about all nodes. */
  private record NodeSurvey(
      Instant at,
      List<ClusterCatalogState.MaintenanceWindow> windows,
      Set<NodeId> inMaintenance,
      Set<NodeId> candidates,
      BrokenLinks links,
      Map<NodeId, Long> unreplicatedCounts) {}

  private final ServiceLiveness liveness;
  private final MasterBalancer balancer;
  private @Nullable NodeSurvey survey;

  MasterReportHandler(ServiceLiveness liveness, MasterBalancer balancer) {
    this.liveness = liveness;
    this.balancer = balancer;
  }

  PendingLeadershipTransfers answer(
      ClusterCatalogState state,
      NodeId master,
      List<PartitionStatus> served,
      List<PartitionId> declined,
      Instant now) {
    balancer.reported(served, now);
    balancer.declined(master, declined, now);
    NodeSurvey nodes = survey(state, now);
    boolean isInMaintenance = nodes.inMaintenance().contains(master);
    // A master with a broken link is still better than one that is about to stop.
    Predicate<NodeId> online =
        node ->
            nodes.candidates().contains(node)
                && (isInMaintenance || !nodes.links().isSuspect(node));
    Set<PartitionId> inReport =
        served.stream().map(PartitionStatus::partition).collect(Collectors.toSet());
    return new PendingLeadershipTransfers(
        isInMaintenance || nodes.links().isSuspect(master)
            ? balancer.evacuationsFor(
                state.policies(), served, nodes.unreplicatedCounts(), online, now)
            : balancer.handoversFor(
                state.policies(),
                master,
                inReport::contains,
                nodes.unreplicatedCounts(),
                online,
                now));
  }

  BrokenLinks links(ClusterCatalogState state, Instant now) {
    return survey(state, now).links();
  }

  private NodeSurvey survey(ClusterCatalogState state, Instant now) {
    if (survey == null
        || Duration.between(survey.at(), now).abs().compareTo(SURVEY_TTL) > 0
        || !survey.windows().equals(state.maintenance())) {
      survey =
          new NodeSurvey(
              now,
              state.maintenance(),
              state.nodesInMaintenance(),
              liveness.masterCandidates(state, now),
              new BrokenLinks(state.services().stream().map(s -> liveness.status(s, now)).toList()),
              state.unreplicatedPartitionCounts());
    }
    return survey;
  }
}
