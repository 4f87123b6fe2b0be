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
import java.util.stream.Stream;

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
    List<NodeRegistration> added =
        running.stream().filter(osd -> !core.liveness.hasHeartbeat(osd.node())).toList();
    if (!added.isEmpty()) {
      state =
          state
              .withServices(Stream.concat(state.services().stream(), added.stream()).toList())
              .withCommonProtocol(osd -> false);
    }
    running.forEach(osd -> core.liveness.recordHeartbeat(osd, now));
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
    state = core.maintenance.round(state, bytes, now).plan().applyTo(state).orElse(state);
    return state.sets().stream().filter(s -> s.begins() || !s.keepers().isSettled()).toList();
  }

  /** Records that sets serve with their target members. */
  public void complete(List<ReplicaSet> sets) {
    state =
        state.with(
            sets.stream()
                .map(
                    set ->
                        set.beginning(false)
                            .keptBy(
                                new PartitionRecord(
                                    set.keepers().view() + 1,
                                    set.keepers().wanted(),
                                    set.keepers().wanted())))
                .toList());
  }

  public ClusterView view() {
    return core.view(state, now);
  }
}
