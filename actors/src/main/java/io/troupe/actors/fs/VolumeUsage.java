package io.troupe.actors.fs;

import io.troupe.actors.schema.AddedInLaterRelease;

/**
 * The usage counters that {@code statfs(2)} needs from a volume's metadata.
 *
 * @param rootRedundancy the root directory's {@link Redundancy#number} for new files; 0 for the
 *     volume's, and in partitions without the root
 */
public record VolumeUsage(long inodes, long usedBytes, @AddedInLaterRelease int rootRedundancy) {
  public VolumeUsage(long inodes, long usedBytes) {
    this(inodes, usedBytes, 0);
  }
}
