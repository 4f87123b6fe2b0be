package io.troupe.actors.directory;

import io.troupe.actors.id.NodeId;
import java.util.HashMap;
import java.util.Map;

/**
 * The size at which a replica set stops taking new files: 1/32 of its smallest disk. A set moves as
 * a whole, so small sets fit on nearly full disks, and many OSDs share the recovery of one. Pure.
 */
public final class ReplicaSetBound {
  public static final int SETS_PER_DISK = 32;

  /** A smaller set is not worth its log and its lease. */
  private static final long MIN_BYTES = 8L << 20;

  /** Only whole segments are coded, so a coded set must be able to collect a few. */
  private static final long MIN_CODED_BYTES = 1L << 30;

  /** Files keep growing in a full set, and moving them is worthwhile only well above the bound. */
  private static final int OVERSIZE_FACTOR = 2;

  private final Map<NodeId, Long> capacities = new HashMap<>();

  /** Takes time in proportion to the OSDs; the queries then take constant time. */
  public ReplicaSetBound(ClusterView view) {
    view.services().stream()
        .map(RegisteredNode::record)
        .filter(osd -> osd.capacityBytes() > 0)
        .forEach(osd -> capacities.put(osd.node(), osd.capacityBytes()));
  }

  /** Returns the bound of a set whose smallest disk has this size. */
  public static long ofDisk(long capacityBytes) {
    return Math.max(MIN_BYTES, capacityBytes / SETS_PER_DISK);
  }

  /** Returns a set's bound. Witnesses and disks of unknown size do not limit it. */
  public long bytes(ReplicaSet set) {
    long smallest = Long.MAX_VALUE;
    for (NodeId osd : set.replicas()) {
      smallest = Math.min(smallest, capacities.getOrDefault(osd, Long.MAX_VALUE));
    }
    return Math.max(
        ofDisk(smallest), ReplicaSet.codeOf(set.number()).isPresent() ? MIN_CODED_BYTES : 0);
  }

  /** Whether the set's recorded size has reached its bound, so that new files go elsewhere. */
  public boolean isFull(ReplicaSet set) {
    return set.recordedBytes() >= bytes(set);
  }

  /** Whether files should leave a set of this size, until it is back at its bound. */
  public boolean isOversized(ReplicaSet set, long sizeBytes) {
    return sizeBytes > OVERSIZE_FACTOR * bytes(set);
  }
}
