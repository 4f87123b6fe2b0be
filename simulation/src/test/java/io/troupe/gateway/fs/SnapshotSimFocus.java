package io.troupe.gateway.fs;

import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SimEventLoop;
import java.util.List;
import java.util.Set;

/** The faults of one run of a {@link SnapshotSim}. */
enum SnapshotSimFocus {
  /** No fault, so that every file of every snapshot is compared exactly. */
  NO_FAULTS,
  /** No crash, but a lossy network, and stores that often miss a snapshot. */
  LOST_INSTALLS,
  /** Clients die with unreported sizes. */
  DYING_CLIENTS,
  /** OSDs crash, and the members of replica sets lose their disks. */
  FAILING_OSDS,
  /** Disks are often full. */
  FULL_DISKS,
  /** Some kinds of fault, drawn from all. */
  ANY_FAULTS;

  private static final List<SnapshotSimFocus> BY_SEED =
      List.of(
          NO_FAULTS,
          LOST_INSTALLS,
          DYING_CLIENTS,
          FAILING_OSDS,
          ANY_FAULTS,
          ANY_FAULTS,
          ANY_FAULTS,
          ANY_FAULTS);

  static SnapshotSimFocus of(long seed) {
    return BY_SEED.get(Math.floorMod(seed, BY_SEED.size()));
  }

  /** Draws a cluster with all kinds of client, whose stripes leave an OSD free for migrations. */
  ClusterSimScenario draw(SimEventLoop events) {
    ClusterSimScenario any = ClusterSimScenario.draw(events);
    List<ClusterFaultInjector.Kind> faults =
        switch (this) {
          case NO_FAULTS, LOST_INSTALLS -> List.of();
          case DYING_CLIENTS ->
              List.of(
                  ClusterFaultInjector.Kind.KILL_MOUNT,
                  ClusterFaultInjector.Kind.MOUNT_LOSES_POWER);
          case FAILING_OSDS ->
              List.of(
                  ClusterFaultInjector.Kind.KILL_OSD,
                  ClusterFaultInjector.Kind.OSD_LOSES_POWER,
                  ClusterFaultInjector.Kind.DISTURB_OSD);
          case FULL_DISKS -> List.of(ClusterFaultInjector.Kind.DISK_FAULT);
          case ANY_FAULTS -> any.faults();
        };
    boolean hasSets = this == FAILING_OSDS || (this == ANY_FAULTS && events.oneIn(4));
    boolean isNetworkReliable =
        this == NO_FAULTS || (this != LOST_INSTALLS && any.isNetworkReliable());
    return new ClusterSimScenario(
        any.durability(),
        Set.of(),
        Math.min(2, any.stripeWidth()),
        hasSets ? 1 + events.random.nextInt(ClusterSimScenario.OSDS) : 0,
        any.unsyncedMemoryBytes(),
        List.of(SimMount.Kind.values()),
        any.defersAtOnce(),
        true,
        isNetworkReliable,
        any.limitsDelegations(),
        true,
        List.of(),
        faults,
        (this == FULL_DISKS ? 1 : 6) * any.callsPerFault());
  }

  /** Sets the faults that the {@link ClusterFaultInjector} does not know. */
  void disturb(ClusterSim cluster) {
    if (this == FULL_DISKS) {
      cluster.clusterFaultInjector.onlyFillDisks();
    }
    if (this == LOST_INSTALLS || (this == ANY_FAULTS && cluster.events.oneIn(4))) {
      cluster.lostInstallPercent = 40;
    }
    if (this == ANY_FAULTS && cluster.events.oneIn(3)) {
      cluster.mrc.setSlowCommitMillis(1_000);
    }
    if (this == ANY_FAULTS && cluster.events.oneIn(3)) {
      cluster.osds.forEach(SimOsd::stopAfterTruncates);
    }
  }
}
