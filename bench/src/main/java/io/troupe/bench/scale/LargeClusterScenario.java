package io.troupe.bench.scale;

import io.troupe.actors.directory.NodeRegistration;
import io.troupe.actors.directory.RegisteredNode;
import io.troupe.actors.directory.ReplicaSet;
import io.troupe.actors.directory.ReplicaSetBound;
import io.troupe.actors.directory.Role;
import io.troupe.actors.id.NodeId;
import io.troupe.sharding.directory.RepairForecast;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/** Fills, repairs and extends clusters of servers with 12 disks of 20 TB. */
final class LargeClusterScenario {
  private static final long DISK_BYTES = 20_000_000_000_000L;
  private static final long FILE_BYTES = 50_000_000_000L;
  private static final int DISKS_PER_SERVER = 12;
  private static final int OSDS = 360;
  private static final int TIMED_LOSSES = 6;

  private final SimulatedCluster cluster = new SimulatedCluster(new Random(1));
  private long storedBytes;

  private LargeClusterScenario(int osds) {
    addDisks(0, osds);
    cluster.createVolume();
  }

  /** Returns the figures by name. */
  static Map<String, Double> measure() {
    Map<String, Double> figures = new LinkedHashMap<>();
    new LargeClusterScenario(OSDS).fillUp(figures);
    new LargeClusterScenario(OSDS).repairAndExtend(figures);
    figures.put("OSDs without data among 1,008", new LargeClusterScenario(1_008).unusedOsds());
    LargeClusterScenario huge = new LargeClusterScenario(10_000);
    figures.put("OSDs without data among 10,000", huge.unusedOsds());
    long start = System.nanoTime();
    huge.cluster.tick();
    figures.put("real seconds to plan for 10,000 OSDs", (System.nanoTime() - start) / 1e9);
    return figures;
  }

  private void fillUp(Map<String, Double> figures) {
    double repairable = 0;
    for (int percent : new int[] {90, 95}) {
      fillTo(percent);
      RepairForecast forecast = cluster.forecast();
      if (!osds().stream().allMatch(osd -> forecast.afterLossOf(osd.node()::equals).isEmpty())) {
        break;
      }
      repairable = percent;
    }
    figures.put("% full at which any lost disk is rebuilt", repairable);
    List<ReplicaSet> sets = cluster.view().sets();
    figures.put("replica sets", (double) sets.size());
    figures.put(
        "largest set / bound",
        (double) sets.stream().mapToLong(cluster::bytes).max().orElseThrow()
            / ReplicaSetBound.ofDisk(DISK_BYTES));
    figures.put("bytes moved while filling / stored", (double) cluster.movedBytes() / storedBytes);
    long start = System.nanoTime();
    var unused = cluster.forecast().lossesOfLargestDisks();
    figures.put("real seconds for the repair forecast", (System.nanoTime() - start) / 1e9);
    figures.put("hours to rebuild a disk at that fill", hoursToRebuildFullestDisk());
  }

  private void repairAndExtend(Map<String, Double> figures) {
    fillTo(60);
    figures.put(
        "hours to rebuild 12 TB",
        IntStream.range(0, TIMED_LOSSES)
            .mapToDouble(i -> hoursToRebuildFullestDisk())
            .max()
            .orElseThrow());
    addDisks(OSDS, OSDS + DISKS_PER_SERVER);
    figures.put("hours to fill a new server", hours(cluster.runBackfills(set -> true)));
    List<NodeRegistration> osds = osds();
    figures.put(
        "fill of the new server / mean",
        meanUsedBytes(osds.subList(osds.size() - DISKS_PER_SERVER, osds.size()))
            / meanUsedBytes(osds));
  }

  private double hoursToRebuildFullestDisk() {
    NodeId lost =
        Collections.min(osds(), Comparator.comparingLong(NodeRegistration::freeBytes)).node();
    cluster.lose(lost);
    Duration time = cluster.runBackfills(set -> set.keepers().members().contains(lost));
    if (!cluster.view().setsOf(lost).isEmpty()) {
      throw new IllegalStateException("the planner did not rebuild OSD " + lost);
    }
    return hours(time);
  }

  private double unusedOsds() {
    fillTo(4);
    return (double)
        osds().stream().filter(osd -> DISK_BYTES - osd.freeBytes() < FILE_BYTES / 2).count();
  }

  private void addDisks(int from, int to) {
    IntStream.range(from, to).forEach(i -> cluster.addDisk(i / DISKS_PER_SERVER, DISK_BYTES));
  }

  private void fillTo(int percent) {
    long wanted = cluster.optimumBytes() / 100 * percent;
    storedBytes += cluster.fill(wanted - storedBytes, FILE_BYTES);
    if (storedBytes < wanted) {
      throw new IllegalStateException("ENOSPC below " + percent + " %");
    }
  }

  private List<NodeRegistration> osds() {
    return cluster.view().online(Role.OSD).stream().map(RegisteredNode::record).toList();
  }

  private static double meanUsedBytes(List<NodeRegistration> osds) {
    return osds.stream().mapToLong(osd -> DISK_BYTES - osd.freeBytes()).average().orElseThrow();
  }

  private static double hours(Duration time) {
    return time.toSeconds() / 3600.0;
  }
}
