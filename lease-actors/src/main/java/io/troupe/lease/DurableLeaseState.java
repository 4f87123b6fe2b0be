package io.troupe.lease;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.schema.KryoSerializable;
import io.troupe.lsm.pekko.Essential;

/**
 * The durable state of a lease participant.
 *
 * @param epoch the last epoch granted while this was the only participant, which no other node
 *     remembers
 * @param view all older views are closed
 */
record DurableLeaseState(MasterEpoch epoch, long view)
    implements VersionedDurableLeaseState, KryoSerializable, Essential {
  @Override
  public DurableLeaseState memory() {
    return this;
  }
}
