package io.troupe.mrc.volume;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.lease.LeaseReply;

/** A leadership that is never lost. */
final class Always implements Tenure {
  /** Whether to pretend that another member is about to take over. */
  boolean handsOver;

  @Override
  public boolean handsOver() {
    return handsOver;
  }

  @Override
  public void claim() {}

  @Override
  public void leased(LeaseReply reply) {}

  @Override
  public Epoch epoch() {
    return new Epoch(1);
  }

  @Override
  public Epoch logEpoch() {
    return VolumeEntity.WITHOUT_LOG;
  }

  @Override
  public boolean continues(Epoch begun) {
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
  public Room room(boolean here) {
    return Room.THERE;
  }

  @Override
  public long batchBytes() {
    return Long.MAX_VALUE;
  }

  @Override
  public boolean survivesFailure() {
    return true;
  }

  @Override
  public boolean keepsEarly() {
    return true;
  }
}
