package io.troupe.lsm.group;

import io.troupe.lsm.replicated.GroupMemberId;
import io.troupe.lsm.replicated.LogReplicationSettings;

/**
 * The settings of one group member.
 *
 * @param log its window times {@link #MAX_CONTENT_BYTES} bounds the bytes in flight to a member
 * @param limits how much of the log is kept for lagging members
 * @param proposals maximum number of pending proposals
 * @param proposalBytes maximum total size of pending proposals
 * @param cacheBytes size of the cache of recent entries
 * @param unwrittenBytes size of unwritten entries above which entries from peers are dropped
 * @param messageBytes maximum size of a message with entries or a chunk, unless a single item is
 *     larger
 */
public record ReplicationGroupSettings(
    ReplicationGroupId group,
    GroupMemberId self,
    GroupRanges ranges,
    LogReplicationSettings log,
    LogRetentionLimits limits,
    int proposals,
    long proposalBytes,
    long cacheBytes,
    long unwrittenBytes,
    int messageBytes) {

  /**
   * The maximum size of a proposal, and of a key plus value in a snapshot. It fits in one message,
   * so nothing is fragmented.
   */
  public static final int MAX_CONTENT_BYTES = 1 << 20;

  /** The maximum message size without framing, which the transport must support. */
  public static final int MAX_MESSAGE_BYTES = MAX_CONTENT_BYTES + (8 << 10);

  private static final int MESSAGE_BYTES = 128 << 10; // larger messages gain nothing

  public ReplicationGroupSettings {
    if (proposals < 1
        || proposalBytes < 1
        || cacheBytes < 0
        || unwrittenBytes < 1
        || messageBytes < 1
        || messageBytes > MESSAGE_BYTES) {
      throw new IllegalArgumentException(
          "the limits in the settings of a replication group must be positive");
    }
  }

  /** Returns defaults that suit many groups in one store. */
  public static ReplicationGroupSettings of(
      ReplicationGroupId group, GroupMemberId self, GroupRanges ranges) {
    return new ReplicationGroupSettings(
        group,
        self,
        ranges,
        new LogReplicationSettings(200_000_000L, 64),
        new LogRetentionLimits(100_000, 64 << 20),
        1024,
        8 << 20,
        4 << 20,
        32 << 20,
        MESSAGE_BYTES);
  }
}
