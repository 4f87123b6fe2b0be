package io.troupe.gateway.fs;

import io.troupe.actors.quota.Amount;
import io.troupe.actors.quota.Quota;

/**
 * The result of {@code statfs(2)}.
 *
 * @param totalBytes the file data that the online OSDs can hold, with the redundancy of the root
 *     directory
 * @param freeBytes the unused part of that capacity
 * @param inodes the number of inodes in use
 * @param freeInodes how many more a quota allows; {@link Long#MAX_VALUE} without one
 */
public record VolumeStatistics(long totalBytes, long freeBytes, long inodes, long freeInodes) {

  /** Applies each limit of the quota that leaves less free than the current values. */
  VolumeStatistics limitedBy(Quota quota) {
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
