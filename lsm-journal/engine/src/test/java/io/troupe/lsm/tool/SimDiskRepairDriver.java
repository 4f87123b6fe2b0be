package io.troupe.lsm.tool;

import io.troupe.lsm.Store;
import io.troupe.lsm.disk.SimLsmDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Repairs a simulated disk. */
public final class SimDiskRepairDriver {

  private SimDiskRepairDriver() {}

  /** Repairs a disk, with the quarantine in other directories of the same simulated machine. */
  public static RepairReport run(SimLsmDisk disk, boolean dryRun, Map<Integer, String> names)
      throws IOException {
    return Repair.run(disk, dryRun, names, disk::directory);
  }

  /** Repairs a disk and adds the quarantine directories to a list. */
  public static RepairReport run(
      SimLsmDisk disk, List<SimLsmDisk> quarantines, Map<Integer, String> names)
      throws IOException {
    return Repair.run(
        disk,
        false,
        names,
        () -> {
          quarantines.add(disk.directory());
          return quarantines.getLast();
        });
  }

  /** Returns the descriptions of the losses that {@link Store#losses} would report. */
  public static List<String> recordedLosses(SimLsmDisk disk) throws IOException {
    return Losses.load(disk).of("").stream().map(Loss::what).toList();
  }

  /** Verifies a disk and returns the errors. */
  public static List<Finding> findCorruption(SimLsmDisk disk) throws IOException {
    List<Finding> found = new ArrayList<>();
    Verify.run(disk, found::add);
    found.removeIf(finding -> !finding.broken());
    return found;
  }
}
