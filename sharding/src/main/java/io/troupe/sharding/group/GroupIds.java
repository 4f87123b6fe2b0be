package io.troupe.sharding.group;

import io.troupe.actors.id.PartitionId;
import io.troupe.lsm.group.GroupId;
import java.util.UUID;

/** Derives the ids of replication groups. */
public final class GroupIds {
  /** An odd number whose bits look random, so that partitions of a volume lie far apart. */
  private static final long SPREAD = 0x9e3779b97f4a7c15L;

  /** The DIR's group. A partition's id collides with it with probability 2^-63. */
  public static final GroupId DIR = new GroupId(1);

  private GroupIds() {}

  /**
   * Derives a partition's group id from 63 bits of the volume's random UUID. Collisions in one
   * store are unlikely below a billion groups.
   */
  public static GroupId of(PartitionId partition) {
    UUID uuid = partition.volume().uuid();
    long mixed =
        uuid.getMostSignificantBits()
            ^ Long.rotateLeft(uuid.getLeastSignificantBits(), 17)
            ^ partition.number() * SPREAD;
    return new GroupId(mixed & Long.MAX_VALUE);
  }
}
