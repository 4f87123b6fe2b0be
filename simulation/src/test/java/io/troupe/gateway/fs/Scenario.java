package io.troupe.gateway.fs;

import io.troupe.actors.volume.MetadataDurability;
import io.troupe.simulation.SimEvents;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * What one seed of a {@link ClusterSim} tries. Each seed draws only some kinds of work and of
 * faults, because rare interleavings need runs that do few things often (swarm testing).
 *
 * @param stripeWidth OSDs of a file
 * @param sets so many of the OSDs are replica sets of three
 * @param unsyncedMemoryBytes that each client has for copies of unsynced writes
 * @param isContended all mounts are busy; otherwise the first one is, and holds files alone
 * @param callsPerFault the mean number of calls between two faults
 */
record Scenario(
    MetadataDurability durability,
    int stripeWidth,
    int sets,
    long unsyncedMemoryBytes,
    List<SimMount.Kind> mounts,
    boolean isContended,
    boolean isNetworkReliable,
    boolean truncates,
    List<Workload.Task> tasks,
    List<Faults.Kind> faults,
    int callsPerFault) {
  static final int OSDS = 3;

  static Scenario draw(SimEvents events) {
    List<SimMount.Kind> mounts = new ArrayList<>(List.of(SimMount.Kind.DEFERRING));
    for (int others = 1 + events.random.nextInt(2); others > 0; others--) {
      mounts.add(events.oneOf(List.of(SimMount.Kind.values())));
    }
    List<Workload.Task> tasks = some(events, Workload.Task.values());
    return new Scenario(
        events.oneIn(5) ? MetadataDurability.ALWAYS : MetadataDurability.INTERVAL,
        1 + events.random.nextInt(OSDS),
        events.oneIn(5) ? 1 + events.random.nextInt(OSDS) : 0,
        events.oneIn(4) ? events.random.nextInt(2) * (32 << 10) : 1 << 20,
        mounts,
        events.oneIn(3),
        events.oneIn(2),
        events.oneIn(2),
        tasks.isEmpty() ? List.of(Workload.Task.SHARED_FILE) : tasks,
        some(events, Faults.Kind.values()),
        events.oneIn(2) ? 15 : 50);
  }

  private static <T> List<T> some(SimEvents events, T[] all) {
    return Arrays.stream(all).filter(any -> events.random.nextInt(5) < 2).toList();
  }
}
