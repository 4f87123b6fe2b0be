package io.troupe.actors.trash;

import java.time.Duration;

/**
 * The setting and the contents of the trash of a partition, or of a volume.
 *
 * @param retention zero if the trash is off
 * @param inodes those that only the trash has, without files that are still open
 * @param bytes the sum of their sizes
 */
public record TrashUsage(Duration retention, long inodes, long bytes) {
  public static final TrashUsage NONE = new TrashUsage(Duration.ZERO, 0, 0);

  /** Adds another partition's contents. */
  public TrashUsage plus(TrashUsage other) {
    return new TrashUsage(
        retention.compareTo(other.retention) > 0 ? retention : other.retention,
        inodes + other.inodes,
        bytes + other.bytes);
  }
}
