package io.troupe.osd.store;

import io.troupe.actors.id.NodeId;
import io.troupe.osd.coding.ShardHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** An OSD as a holder of shard files, on a disk that loses unsynced data. */
public final class SimShardOsd {
  public final NodeId id;
  public ShardHost.State state = ShardHost.State.UP;
  public String host;
  public String zone = "";
  public String siteName = "";
  public ShardHost.Site site = ShardHost.Site.ANY;
  public long recoveryReserveBytes;

  /** Whether reads get no answer, and how many of them have arrived. */
  boolean stallsReads;

  int stalledReads;

  private final Set<List<Integer>> badSectors = new HashSet<>();
  private SimSegmentDisk disk;
  private long process;

  SimShardOsd(int number, long seed) {
    this.id = new NodeId(new UUID(0, number + 1));
    this.host = "host-" + number;
    this.disk = new SimSegmentDisk(seed);
  }

  public SimSegmentDisk disk() {
    return disk;
  }

  /** Changes with each restart. */
  long process() {
    return process;
  }

  boolean isOnline() {
    return state == ShardHost.State.UP || state == ShardHost.State.LEAVING;
  }

  public void restart(boolean losesPower) {
    disk = losesPower ? disk.afterPowerLoss() : disk.afterKill();
    process++;
  }

  /** Restarts with an empty disk. */
  public void loseDisk() {
    disk = new SimSegmentDisk(++process);
    badSectors.clear();
  }

  /** Makes all reads fail that include this block of a file. */
  public void addBadSector(int file, int block) {
    badSectors.add(List.of(file, block));
  }

  boolean hasBadSector(int file, int block) {
    return !badSectors.isEmpty() && badSectors.contains(List.of(file, block));
  }

  public List<Integer> files() {
    try {
      return disk.list();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
