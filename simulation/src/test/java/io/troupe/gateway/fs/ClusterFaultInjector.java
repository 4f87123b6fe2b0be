package io.troupe.gateway.fs;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.volume.MetadataDurability;
import io.troupe.osd.replica.SimOsd;
import io.troupe.testkit.SimEventLoop;
import java.time.Duration;
import java.util.List;

/**
 * Injects the faults of a {@link ClusterSim}, alone and several at the same instant, and records in
 * {@link ConsistencyModel} which data each may lose. Most follow closely on a call, when its data
 * is unsynced.
 */
final class ClusterFaultInjector {
  private static final int MAX_FAULTS = 8;

  /** Longer than a delegation lease, and shorter than a session's timeout. */
  private static final int MAX_OUTAGE_MILLIS = 6_000;

  /** Longer than the timeouts of calls. */
  private static final int LONG_OUTAGE_MILLIS = 90_000;

  /** Longer than the MRC waits for the buffered changes of a mount. */
  private static final int LONG_SILENCE_MILLIS = 60_000;

  private static final int ELECTION_MILLIS = 4_000;

  /** The kinds of fault. */
  enum Kind {
    KILL_MOUNT,
    MOUNT_LOSES_POWER,
    CUT_OFF_MOUNT,
    /** The mount's process hangs, as under SIGSTOP or heavy swapping. */
    PAUSE_MOUNT,
    STALL_KERNEL,
    KILL_OSD,
    OSD_LOSES_POWER,
    /** An orderly restart, idle replicas that stop, or the loss of a member of a set. */
    DISTURB_OSD,
    /** A disk fails once, is full, or hangs for a while. */
    DISK_FAULT,
    KILL_MRC,
    MRC_LOSES_POWER
  }

  /** The programs that run on the mounts. */
  interface Workload {
    /** Starts the programs of a machine, also after a reboot. */
    void start(SimMount mount);

    void machineDied(SimMount mount);

    boolean isMounted(SimMount mount);
  }

  private final ClusterSim cluster;
  private final SimEventLoop events;
  private final ConsistencyModel consistencyModel;
  private Workload workload;
  private int count;
  private boolean isStopped;
  private boolean onlyFillsDisks;
  private boolean isRepaired;
  private boolean prefersLongOutages;

  ClusterFaultInjector(ClusterSim cluster) {
    this.cluster = cluster;
    this.events = cluster.events;
    this.workload = cluster.workload;
    this.consistencyModel = cluster.consistencyModel;
  }

  void setWorkload(Workload other) {
    workload = other;
  }

  /** Makes long outages frequent, and lets mounts have them too. */
  void preferLongOutages() {
    prefersLongOutages = true;
  }

  int count() {
    return count;
  }

  /** Counts a fault that a test injects itself. */
  void countScriptedFault() {
    count++;
  }

  /** Called whenever a call has returned. */
  void afterCall() {
    if (events.oneIn(cluster.scenario.callsPerFault())) {
      events.within(events.oneIn(3) ? 300 : 10, this::injectRandomFaults);
    }
  }

  void stop() {
    isStopped = true;
    cluster.osds.forEach(ClusterFaultInjector::repair);
  }

  private void injectRandomFaults() {
    List<Kind> kinds = cluster.scenario.faults();
    if (isStopped || kinds.isEmpty() || count >= MAX_FAULTS) {
      return;
    }
    count++;
    do {
      inject(events.oneOf(kinds));
    } while (events.oneIn(2));
    if (events.oneIn(4)) {
      events.within(3_000, this::injectRandomFaults); // during the recovery
    }
  }

  private void inject(Kind kind) {
    SimMount mount = events.oneIn(2) ? cluster.mounts.getFirst() : events.oneOf(cluster.mounts);
    int osd = events.random.nextInt(ClusterSimScenario.OSDS);
    int outage = events.oneIn(3) ? MAX_OUTAGE_MILLIS : 500;
    events.trace("FAULT", kind, mount, "OSD", osd);
    switch (kind) {
      case KILL_MOUNT -> kill(mount, outage);
      case MOUNT_LOSES_POWER -> losePower(mount, outage);
      case CUT_OFF_MOUNT -> {
        consistencyModel.mountUnreachable();
        mount.link.cutUntil(within(mountOutage()));
      }
      case PAUSE_MOUNT -> {
        consistencyModel.mountUnreachable();
        mount.pauseUntil(within(mountOutage()));
      }
      case DISK_FAULT -> failDisk(cluster.osds.get(osd), serverOutage(outage));
      case STALL_KERNEL -> mount.stallKernelUntil(within(MAX_OUTAGE_MILLIS));
      case KILL_OSD -> cluster.crashOsd(osd, SimOsd::kill, within(serverOutage(outage)));
      case OSD_LOSES_POWER ->
          cluster.crashOsd(osd, SimOsd::losePower, within(serverOutage(outage)));
      case DISTURB_OSD -> disturb(cluster.osds.get(osd));
      case KILL_MRC -> crashMrc(false, serverOutage(outage));
      case MRC_LOSES_POWER -> crashMrc(true, serverOutage(outage));
    }
  }

  /**
   * Cuts a site off for a while, unless the faults have ended. Its replica set masters are
   * replaced.
   */
  void cutOffSite(int site, Duration outage) {
    if (isStopped) {
      return;
    }
    count++;
    events.trace("FAULT site", site, "is cut off for", outage);
    consistencyModel.mountUnreachable();
    if (outage.toMillis() > MAX_OUTAGE_MILLIS) {
      consistencyModel.writesMayFail();
    }
    cluster.sites.cutOffUntil(site, events.nanos() + outage.toNanos());
    for (int osd = 0; osd < ClusterSimScenario.OSDS; osd++) {
      if (cluster.osds.get(osd).set().filter(set -> set.cutOff(site, outage)).isPresent()) {
        cluster.crashOsd(osd, SimOsd::kill, within(ELECTION_MILLIS));
      }
    }
  }

  /** Pauses or cuts off a mount for a long time, unless the faults have ended. */
  void silence(SimMount mount) {
    if (isStopped) {
      return;
    }
    count++;
    consistencyModel.mountUnreachable();
    long until = within(LONG_SILENCE_MILLIS);
    events.trace("FAULT", mount, "is silent until", Duration.ofNanos(until));
    if (events.oneIn(2)) {
      mount.pauseUntil(until);
    } else {
      mount.link.cutUntil(until);
    }
  }

  private int mountOutage() {
    return prefersLongOutages && events.oneIn(2) ? LONG_SILENCE_MILLIS : MAX_OUTAGE_MILLIS;
  }

  private int serverOutage(int usualMillis) {
    if (!events.oneIn(prefersLongOutages ? 4 : 25)) {
      return usualMillis;
    }
    consistencyModel.writesMayFail();
    return LONG_OUTAGE_MILLIS;
  }

  private long within(int millis) {
    return events.nanos() + events.random.nextLong(millis * 1_000_000L);
  }

  private void kill(SimMount mount, int outage) {
    if (mount.kind == SimMount.Kind.CLOSE_TO_OPEN) {
      losePower(mount, outage); // a Java client has no successor
    } else if (workload.isMounted(mount)) {
      boolean isOnlyFault =
          cluster.scenario.isNetworkReliable() && cluster.scenario.faults().size() == 1;
      consistencyModel.processDied(mount, !isOnlyFault);
      mount.kill(outage);
    }
  }

  private void losePower(SimMount mount, int outage) {
    consistencyModel.machineDied(mount);
    workload.machineDied(mount);
    mount.losePower(outage, () -> workload.start(mount));
  }

  private void disturb(SimOsd osd) {
    if (osd.set().isPresent() && events.oneIn(2)) {
      osd.set().orElseThrow().injectMemberFault();
    } else if (events.oneIn(2)) {
      osd.restart();
    } else {
      osd.passivateAll();
    }
  }

  private void failDisk(SimOsd osd, int outage) {
    consistencyModel.writesMayFail();
    switch (onlyFillsDisks ? 1 : events.random.nextInt(3)) {
      case 0 -> osd.failSoon();
      case 1 -> osd.fill();
      default -> osd.setHung(true);
    }
    events.within(outage, () -> repair(osd));
  }

  /** Makes each later disk fault a full disk. */
  void onlyFillDisks() {
    onlyFillsDisks = true;
  }

  private static void repair(SimOsd osd) {
    osd.heal();
    osd.setHung(false);
  }

  /** Whether the faults so far explain that a call has failed with this error. */
  boolean explain(Errno errno) {
    boolean mayBeFull = cluster.scenario.faults().contains(Kind.DISK_FAULT);
    return count > 0 && !isRepaired && (errno == Errno.EIO || (errno == Errno.ENOSPC && mayBeFull));
  }

  private void crashMrc(boolean losesPower, int outage) {
    if (!losesPower) {
      cluster.mrc.kill();
    } else if (cluster.mrc.losePower()
        && cluster.scenario.durability() == MetadataDurability.INTERVAL) {
      consistencyModel.metadataRolledBack();
    }
    events.within(
        outage,
        () -> {
          if (!cluster.mrc.isRunning()) {
            events.trace("MRC starts");
            cluster.mrc.start();
          }
        });
  }

  /**
   * All machines lose power at the same instant. After their restart only a read of lost data may
   * fail.
   */
  void blackout() {
    isRepaired = true;
    events.trace("FAULT blackout");
    cluster.mounts.forEach(mount -> losePower(mount, 1));
    for (int osd = 0; osd < ClusterSimScenario.OSDS; osd++) {
      cluster.crashOsd(osd, SimOsd::losePower, events.nanos());
    }
    crashMrc(true, 1);
  }
}
