package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterUpdate;
import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.ClusterViewDelta;
import io.troupe.actors.directory.ViewVersion;
import io.troupe.actors.id.NodeId;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * The DIR's decision logic, without Pekko, clock or I/O. Connects the parts that decide on changes
 * of the catalog, and builds the versioned view that the DIR publishes.
 */
final class DirServiceStateMachine {
  final ServiceLiveness liveness;
  final ServiceRegistrar services;
  final ReplicaSetPlanner sets;
  final ReplicaSetMaintainer maintenance;
  final OsdDrainPlanner drains;
  final VolumePlanner volumes;
  final HostMaintenancePlanner hosts;
  final ReplacementCanceller cancellations;
  private final ClusterViewDeltaTracker history = new ClusterViewDeltaTracker();

  /** Creates a DIR that treats services as offline until their first heartbeat. */
  DirServiceStateMachine(DirServiceSettings limits, Instant started) {
    this(limits, started, Optional.empty());
  }

  /**
   * Creates a DIR that takes over from another master. Services keep their previous status for the
   * offline timeout, to give them time for a heartbeat.
   *
   * @param inheritedView the newest view of the previous master that this node has seen
   */
  DirServiceStateMachine(DirServiceSettings limits, Instant started, ClusterView inheritedView) {
    this(limits, started, Optional.of(inheritedView));
  }

  private DirServiceStateMachine(
      DirServiceSettings limits, Instant started, Optional<ClusterView> inheritedView) {
    CatalogSizeLimit sizeLimit = new CatalogSizeLimit(inheritedView.isPresent());
    this.liveness = new ServiceLiveness(limits, started, inheritedView);
    this.services = new ServiceRegistrar(limits, liveness, sizeLimit);
    this.sets = new ReplicaSetPlanner(liveness);
    this.maintenance = new ReplicaSetMaintainer(limits, liveness, sets, sizeLimit);
    this.hosts = new HostMaintenancePlanner(liveness);
    this.cancellations = new ReplacementCanceller(liveness);
    this.drains = new OsdDrainPlanner(liveness, sets);
    this.volumes = new VolumePlanner(liveness, sets, sizeLimit);
  }

  /** Views given out from now on are newer than all of earlier incarnations. */
  void begin(long incarnation) {
    history.begin(incarnation);
  }

  ClusterView view(ClusterCatalogState state, Instant now) {
    updateHistory(state, now);
    return history.view();
  }

  /** The changes since the given view. */
  ClusterViewDelta changesSince(ClusterCatalogState state, ViewVersion known, Instant now) {
    updateHistory(state, now);
    return history.since(known);
  }

  /** The changes since the given view, with the policies if they have changed. */
  ClusterUpdate updateSince(ClusterCatalogState state, ViewVersion known, Instant now) {
    return history.withPolicies(changesSince(state, known, now));
  }

  private void updateHistory(ClusterCatalogState state, Instant now) {
    history.updatePolicies(services.policies(state));
    Set<NodeId> paused = liveness.pausedReplacements(state, now);
    history.update(
        state.services().stream()
            .map(
                s ->
                    liveness
                        .status(s, now)
                        .draining(state.draining().contains(s.node()))
                        .gone(liveness.isGone(state, s, paused, now))
                        .postponed(state.maintenanceEndSeconds(s), paused.contains(s.node())))
            .toList(),
        state.volumes(),
        state.dirGroup(),
        state.protocol(),
        state.sets());
  }
}
