package io.troupe.sharding;

import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.group.ReplicationGroupId;
import java.util.UUID;

/** Derives the ids of replication groups. */
public final class ReplicationGroupIdFactory {
  /** An odd number whose bits look random, so that partitions of a volume lie far apart. */
  private static final long SPREAD = 0x9e3779b97f4a7c15L;

  /** The DIR's group. A partition's id collides with it with probability 2^-63. */
  public static final ReplicationGroupId DIR = new ReplicationGroupId(1);

  private ReplicationGroupIdFactory() {}

  /**
   * Derives a partition's group id from 63 bits of the volume's random UUID. Collisions in one
   * store are unlikely below a billion groups.
   */
  public static ReplicationGroupId of(PartitionId partition) {
    UUID uuid = partition.volume().uuid();
    long mixed =
        uuid.getMostSignificantBits()
            ^ Long.rotateLeft(uuid.getLeastSignificantBits(), 17)
            ^ partition.number() * SPREAD;
    return new ReplicationGroupId(mixed & Long.MAX_VALUE);
  }
}
