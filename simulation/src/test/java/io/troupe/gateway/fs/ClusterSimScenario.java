package io.troupe.gateway.fs;

import io.troupe.actors.volume.MetadataDurability;
import io.troupe.actors.volume.VolumeFeature;
import io.troupe.testkit.SimEventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The configuration of one seed of a {@link ClusterSim}. Each seed draws only some kinds of work
 * and of faults, because rare interleavings need runs that do few things often (swarm testing).
 *
 * @param stripeWidth the number of OSDs per file
 * @param sets the number of OSDs that are replica sets of three
 * @param unsyncedMemoryBytes each client's memory for copies of unsynced writes
 * @param defersAtOnce mounts buffer from their first change on, not only during a burst
 * @param isContended all mounts are busy; otherwise the first one is, and holds files exclusively
 * @param limitsDelegations the MRC grants few delegations, and recalls some to stay within that
 *     limit
 * @param truncates programs truncate files and punch holes
 * @param callsPerFault the mean number of calls between two faults
 */
record ClusterSimScenario(
    MetadataDurability durability,
    Set<VolumeFeature> features,
    int stripeWidth,
    int sets,
    long unsyncedMemoryBytes,
    List<SimMount.Kind> mounts,
    boolean defersAtOnce,
    boolean isContended,
    boolean isNetworkReliable,
    boolean limitsDelegations,
    boolean truncates,
    List<ClusterSimWorkload.Task> tasks,
    List<ClusterFaultInjector.Kind> faults,
    int callsPerFault) {
  static final int OSDS = 3;

  static ClusterSimScenario draw(SimEventLoop events) {
    List<SimMount.Kind> mounts = new ArrayList<>(List.of(SimMount.Kind.DEFERRING));
    for (int others = 1 + events.random.nextInt(2); others > 0; others--) {
      mounts.add(events.oneOf(List.of(SimMount.Kind.values())));
    }
    List<ClusterSimWorkload.Task> tasks = some(events, 40, ClusterSimWorkload.Task.values());
    return new ClusterSimScenario(
        events.oneIn(5) ? MetadataDurability.ALWAYS : MetadataDurability.INTERVAL,
        Set.copyOf(some(events, 20, VolumeFeature.QUOTAS, VolumeFeature.AUDIT)),
        1 + events.random.nextInt(OSDS),
        events.oneIn(5) ? 1 + events.random.nextInt(OSDS) : 0,
        events.oneIn(4) ? events.random.nextInt(2) * (32 << 10) : 1 << 20,
        mounts,
        !events.oneIn(3),
        events.oneIn(3),
        events.oneIn(2),
        events.oneIn(4),
        events.oneIn(2),
        tasks.isEmpty() ? List.of(ClusterSimWorkload.Task.SHARED_FILE) : tasks,
        some(events, 30, ClusterFaultInjector.Kind.values()),
        events.oneIn(2) ? 15 : 50);
  }

  /** A cluster without random tasks and faults, for a test that makes its own. */
  static ClusterSimScenario quiet(
      MetadataDurability durability,
      int stripeWidth,
      int sets,
      long unsyncedMemoryBytes,
      List<SimMount.Kind> mounts,
      boolean defersAtOnce) {
    return new ClusterSimScenario(
        durability,
        Set.of(),
        stripeWidth,
        sets,
        unsyncedMemoryBytes,
        mounts,
        defersAtOnce,
        false,
        true,
        false,
        false,
        List.of(),
        List.of(),
        1);
  }

  @SafeVarargs
  private static <T> List<T> some(SimEventLoop events, int percent, T... all) {
    List<T> some = new ArrayList<>();
    for (T one : all) {
      if (events.random.nextInt(100) < percent) {
        some.add(one);
      }
    }
    return some;
  }

  /** The same cluster with one kind of work and frequent faults of the given kinds. */
  ClusterSimScenario focusedOn(
      ClusterSimWorkload.Task task, List<ClusterFaultInjector.Kind> kinds, boolean hasSets) {
    return new ClusterSimScenario(
        MetadataDurability.INTERVAL,
        Set.of(),
        stripeWidth,
        hasSets ? OSDS : 0,
        unsyncedMemoryBytes,
        mounts,
        defersAtOnce,
        isContended,
        false,
        limitsDelegations,
        truncates,
        List.of(task),
        kinds,
        10);
  }
}
