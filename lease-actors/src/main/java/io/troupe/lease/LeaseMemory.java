package io.troupe.lease;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.serialization.KryoSerializable;
import io.troupe.lsm.pekko.Essential;

/**
 * The durable state of a lease participant.
 *
 * @param epoch the last epoch granted while this was the only participant, which no other node
 *     remembers
 * @param view all older views are closed
 */
record LeaseMemory(Epoch epoch, long view)
    implements PersistedLeaseState, KryoSerializable, Essential {
  @Override
  public LeaseMemory memory() {
    return this;
  }
}
