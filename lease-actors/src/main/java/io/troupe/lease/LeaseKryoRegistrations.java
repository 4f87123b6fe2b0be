package io.troupe.lease;

import io.troupe.actors.serialization.KryoRegistrations;

/** Kryo ids 400–429, of which 401–419 belong to the shared message types. */
public final class LeaseKryoRegistrations implements KryoRegistrations {
  @Override
  public void register(Registrar registrar) {
    registrar.add(400, LegacyDurableLeaseState.class);
    registrar.add(420, DurableLeaseState.class);
  }
}
