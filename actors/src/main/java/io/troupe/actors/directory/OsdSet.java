package io.troupe.actors.directory;

import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.id.VolumeId;
import io.troupe.actors.serialization.Added;

/**
 * Several OSDs that keep the same content: to files one OSD, which the death of a node does not
 * end. Its index has a log as a partition of a volume has one, and goes by the name of one.
 *
 * @param number from 1 on
 * @param keepers who keeps it, with a log of their own
 * @param begins the directory has added it by itself, and nobody serves it yet: new files go to the
 *     others. Who does not know this uses it some seconds early, and its clients wait for as long
 */
public record OsdSet(int number, PartitionRecord keepers, @Added boolean begins) {
  private static final int PART_HEALING = 4;

  /** Of no volume that there is. */
  private static final VolumeId SETS = new VolumeId(OsdId.ofSet(0).uuid());

  /** One that may get files. */
  public OsdSet(int number, PartitionRecord keepers) {
    this(number, keepers, false);
  }

  /**
   * How many sets may get copies anew at a time, which takes from what clients get: each concerns
   * the OSD that serves it, and the one that is filled.
   *
   * @param osds that are online
   */
  public static int healedAtOnce(int osds) {
    return Math.max(2, osds / PART_HEALING);
  }

  public OsdId osd() {
    return OsdId.ofSet(number);
  }

  /** How the log of a set is called. */
  public static PartitionId log(int number) {
    return new PartitionId(SETS, number);
  }

  /** The set of which that is the log; 0 of a partition of a volume. */
  public static int ofLog(PartitionId partition) {
    return partition.volume().equals(SETS) ? partition.number() : 0;
  }

  public OsdSet keptBy(PartitionRecord others) {
    return new OsdSet(number, others, begins);
  }

  public OsdSet beginning(boolean now) {
    return new OsdSet(number, keepers, now);
  }
}
