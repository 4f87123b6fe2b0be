package io.troupe.sharding.directory;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.PartitionRecord;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.fs.Redundancy;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * The DIR's planning of replica sets on a simulated clock, for {@code bench scale}. The caller
 * models the OSDs and their backfills. Pure.
 */
public final class SimulatedDirService {
  private final DirServiceStateMachine core;
  private ClusterCatalogState state = ClusterCatalogState.EMPTY;
  private Instant now = Instant.EPOCH;

  public SimulatedDirService(DirServiceSettings settings) {
    core = new DirServiceStateMachine(settings, now);
    core.begin(1);
  }

  /** Advances the clock, and then receives a heartbeat from each of these OSDs. */
  public void advance(Duration time, List<NodeRegistration> running) {
    now = now.plus(time);
    for (NodeRegistration osd : running) {
      if (!core.liveness.hasHeartbeat(osd.node())) {
        state = state.with(osd);
      }
      core.liveness.recordHeartbeat(osd, now);
    }
  }

  /** Creates the sets for a new volume with the default placement. */
  public void createSets(Redundancy redundancy) {
    state = core.sets.withSets(state, "", redundancy.number(), 1, now).orThrow();
  }

  /**
   * Runs one round of repair, rebalancing and growth, and returns the sets that wait for {@link
   * #complete}.
   */
  public List<ReplicaSet> plan(ToLongFunction<ReplicaSet> bytes) {
    state =
        core.maintenance
            .repairSets(state, bytes, now)
            .or(() -> core.maintenance.addSets(state, bytes, now))
            .orElse(state);
    return state.sets().stream().filter(s -> s.begins() || !s.keepers().isSettled()).toList();
  }

  /** Records that a set serves with its target members. */
  public void complete(ReplicaSet set) {
    PartitionRecord group = set.keepers();
    state =
        state.with(
            List.of(
                set.beginning(false)
                    .keptBy(
                        new PartitionRecord(group.view() + 1, group.wanted(), group.wanted()))));
  }

  public ClusterView view() {
    return core.view(state, now);
  }
}
