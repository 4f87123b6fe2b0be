package io.troupe.gateway.fs;

import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.CUT_OFF_MOUNT;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.DISK_FAULT;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.DISTURB_OSD;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.KILL_MOUNT;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.KILL_MRC;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.KILL_OSD;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.MOUNT_LOSES_POWER;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.MRC_LOSES_POWER;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.OSD_LOSES_POWER;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.PAUSE_MOUNT;
import static io.troupe.gateway.fs.ClusterFaultInjector.Kind.STALL_KERNEL;
import static io.troupe.gateway.fs.ClusterSimWorkload.Task.LOGS;
import static io.troupe.gateway.fs.ClusterSimWorkload.Task.NAMES;
import static io.troupe.gateway.fs.ClusterSimWorkload.Task.OWNER;
import static io.troupe.gateway.fs.ClusterSimWorkload.Task.SHARED_FILE;
import static io.troupe.gateway.fs.ClusterSimWorkload.Task.SMALL_FILES;

import java.util.List;

/**
 * Narrows the {@link ClusterSimScenario} of a seed to one subject, so that its faults show in few
 * seeds.
 */
enum SimScenarioFocus {
  NONE,
  OSD_CRASHES,
  REPLICA_SETS,
  TAKE_OVER,
  SILENT_WRITERS,
  CACHED_ATTRIBUTES,
  CONTENDED_NAMES,
  NEW_FILES,
  DYING_LOGGERS,
  SILENT_CLAIMANTS;

  /**
   * About half of the seeds have no focus. Fixed, so that a new focus leaves the others their
   * seeds.
   */
  private static final int PERIOD = 16;

  static SimScenarioFocus of(long seed) {
    int index = Math.floorMod(seed, PERIOD);
    return index < values().length ? values()[index] : NONE;
  }

  /** The n-th seed with this focus. */
  long seed(long n) {
    return n * PERIOD + List.of(values()).indexOf(this);
  }

  ClusterSimScenario narrow(ClusterSimScenario s) {
    return switch (this) {
      case NONE -> s;
      case OSD_CRASHES ->
          s.focusedOn(SHARED_FILE, List.of(OSD_LOSES_POWER, KILL_OSD, DISK_FAULT), false);
      case REPLICA_SETS -> s.focusedOn(SHARED_FILE, List.of(OSD_LOSES_POWER, DISTURB_OSD), true);
      case TAKE_OVER -> s.focusedOn(SHARED_FILE, List.of(KILL_MOUNT, OSD_LOSES_POWER), false);
      case SILENT_WRITERS -> s.focusedOn(SHARED_FILE, List.of(CUT_OFF_MOUNT, PAUSE_MOUNT), false);
      case CACHED_ATTRIBUTES ->
          s.focusedOn(OWNER, List.of(CUT_OFF_MOUNT, STALL_KERNEL, KILL_MRC), false);
      case CONTENDED_NAMES -> s.focusedOn(NAMES, List.of(KILL_MRC, STALL_KERNEL), false);
      case NEW_FILES -> s.focusedOn(SMALL_FILES, List.of(KILL_MOUNT, OSD_LOSES_POWER), false);
      case SILENT_CLAIMANTS ->
          s.focusedOn(
              SMALL_FILES, List.of(CUT_OFF_MOUNT, PAUSE_MOUNT, KILL_MOUNT, KILL_MRC), false);
      case DYING_LOGGERS ->
          s.focusedOn(
              LOGS,
              List.of(MOUNT_LOSES_POWER, CUT_OFF_MOUNT, KILL_MOUNT, MRC_LOSES_POWER, KILL_OSD),
              false);
    };
  }
}
