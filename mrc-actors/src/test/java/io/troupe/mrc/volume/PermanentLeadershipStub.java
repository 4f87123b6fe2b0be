package io.troupe.mrc.volume;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.lease.LeaseReply;

/** A leadership that is never lost. */
final class PermanentLeadershipStub implements PartitionLeadership {
  /** Whether to pretend that another member is about to take over. */
  boolean handsOver;

  @Override
  public boolean requestHandover() {
    return handsOver;
  }

  @Override
  public void requestLease() {}

  @Override
  public void onLeaseReply(LeaseReply reply) {}

  @Override
  public Epoch epoch() {
    return new Epoch(1);
  }

  @Override
  public Epoch logEpoch() {
    return VolumeEntity.UNREPLICATED_EPOCH;
  }

  @Override
  public boolean isStillValid(Epoch begun) {
    return true;
  }

  @Override
  public boolean mayRead() {
    return true;
  }

  @Override
  public boolean mayChange() {
    return true;
  }

  @Override
  public DiskSpaceStatus diskSpace(boolean here) {
    return DiskSpaceStatus.THERE;
  }

  @Override
  public long maxBatchBytes() {
    return Long.MAX_VALUE;
  }

  @Override
  public boolean survivesFailure() {
    return true;
  }

  @Override
  public boolean stashesEarlyRequests() {
    return true;
  }
}
