package io.troupe.gateway.fs;

import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Quota;

/**
 * What {@code statfs(2)} tells.
 *
 * @param totalBytes what the OSDs that are online can take, each byte as often as the volume has it
 * @param freeBytes of it unused
 * @param inodes in use
 * @param freeInodes how many more a quota allows; {@link Long#MAX_VALUE} without one
 */
public record VolumeStatistics(long totalBytes, long freeBytes, long inodes, long freeInodes) {
  /** Without a quota. */
  public VolumeStatistics(long totalBytes, long freeBytes, long inodes) {
    this(totalBytes, freeBytes, inodes, Long.MAX_VALUE);
  }

  /** As far as that allows, where it leaves less. */
  VolumeStatistics within(Quota quota) {
    Amount limit = quota.limit();
    Amount left = limit.minus(quota.used()).atLeast(Amount.NONE);
    boolean byBytes = limit.bytes() > 0 && left.bytes() <= freeBytes;
    boolean byFiles = limit.files() > 0 && left.files() <= freeInodes;
    return new VolumeStatistics(
        byBytes ? limit.bytes() : totalBytes,
        byBytes ? left.bytes() : freeBytes,
        byFiles ? quota.used().files() : inodes,
        byFiles ? left.files() : freeInodes);
  }
}
