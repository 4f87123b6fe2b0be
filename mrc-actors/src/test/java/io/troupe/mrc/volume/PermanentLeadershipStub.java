package io.troupe.mrc.volume;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.sharding.group.GroupLeadershipTerm;
import io.troupe.sharding.group.ReplicationGroup;
import java.time.Instant;
import java.time.InstantSource;

/** A leadership that is never lost. */
final class PermanentLeadershipStub extends PartitionLeadership {
  /** Whether to pretend that another member is about to take over. */
  boolean handsOver;

  PermanentLeadershipStub() {
    super(
        GroupLeadershipTerm.inCurrentEpoch(ReplicationGroup.SOLE),
        InstantSource.fixed(Instant.EPOCH));
    onLeaseGranted(new MasterEpoch(1), Instant.MAX);
  }

  @Override
  boolean requestHandover() {
    return handsOver;
  }
}
