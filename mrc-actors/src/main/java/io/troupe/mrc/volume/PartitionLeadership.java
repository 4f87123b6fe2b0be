package io.troupe.mrc.volume;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.GroupMasterLease;
import io.troupe.sharding.group.ReplicationGroup;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * A Volume's view of its partition's {@link GroupLeadershipTerm}. Used on the Volume's thread.
 *
 * <p>Clients need a higher epoch after each restart. A sole member has no log to provide one, so it
 * takes that epoch from the partition's lease, and changes nothing without that lease.
 */
class PartitionLeadership {
  /** Changes stop this long before the lease expires, so that the batch in flight can finish. */
  private static final Duration MARGIN = Duration.ofSeconds(1);

  /**
   * A batch is one proposal with each change twice, in its event and as a record, and its last
   * operation may set an attribute of 64 KiB.
   */
  private static final long PROPOSAL_BATCH_BYTES = 24 << 10;

  private final GroupLeadershipTerm leadership;
  private final InstantSource clock;
  private GroupMasterLease soleLease = GroupMasterLease.NONE;

  PartitionLeadership(GroupLeadershipTerm leadership, InstantSource clock) {
    this.leadership = leadership;
    this.clock = clock;
  }

  void onLeaseGranted(MasterEpoch epoch, Instant until) {
    soleLease = new GroupMasterLease(epoch, until.minus(MARGIN));
  }

  void onLeaseLost() {
    soleLease = new GroupMasterLease(soleLease.epoch(), Instant.MIN);
  }

  /** Whether no other node can serve the partition. */
  boolean isSole() {
    return leadership.isSole();
  }

  /** Returns the epoch that clients see, or NONE if this node may not start serving yet. */
  MasterEpoch epoch() {
    return isSole() ? soleLease.epoch() : logEpoch();
  }

  /**
   * Returns the epoch that fences writes based on the current records. A lease epoch would not do,
   * since it may equal the epoch of a log that is created later.
   */
  MasterEpoch logEpoch() {
    return leadership.tryBegin() ? leadership.epoch() : MasterEpoch.NONE;
  }

  /** Once this is false, the Volume's state may be stale, because another node may have served. */
  boolean isCurrent() {
    return leadership.isCurrent();
  }

  boolean mayRead() {
    return leadership.holdsLease();
  }

  boolean mayChange() {
    return isSole() ? soleLease.isValid(clock.instant()) : mayRead();
  }

  /**
   * Returns whether the partition's replicas accept changes that need space.
   *
   * @param hasLocalSpace whether this node's store does
   */
  DiskSpaceStatus diskSpace(boolean hasLocalSpace) {
    ReplicationGroup group = leadership.group();
    if (hasLocalSpace && group.hasSpace()) {
      return DiskSpaceStatus.THERE;
    }
    return group.isHandingOverForSpace() ? DiskSpaceStatus.SOON : DiskSpaceStatus.NONE;
  }

  /** Returns the size at which a batch accepts no more changes. */
  long maxBatchBytes() {
    return isSole() ? Long.MAX_VALUE : PROPOSAL_BATCH_BYTES;
  }

  /** See {@link GroupLeadershipTerm#survivesFailedCommit}. */
  boolean survivesFailure() {
    return leadership.survivesFailedCommit();
  }

  /** See {@link ReplicationGroup#tryHandOver}. */
  boolean requestHandover() {
    return leadership.group().tryHandOver();
  }
}
