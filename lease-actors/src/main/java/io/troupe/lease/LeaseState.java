package io.troupe.lease;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.serialization.KryoSerializable;

/** The legacy format of a participant's durable state, which has no view. */
record LeaseState(Epoch epoch) implements PersistedLeaseState, KryoSerializable {
  @Override
  public LeaseMemory memory() {
    return new LeaseMemory(epoch, 0);
  }
}
