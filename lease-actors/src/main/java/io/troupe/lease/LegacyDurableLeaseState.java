package io.troupe.lease;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.schema.KryoSerializable;

/** The legacy format of a participant's durable state, which has no view. */
record LegacyDurableLeaseState(MasterEpoch epoch)
    implements VersionedDurableLeaseState, KryoSerializable {
  @Override
  public DurableLeaseState memory() {
    return new DurableLeaseState(epoch, 0);
  }
}
