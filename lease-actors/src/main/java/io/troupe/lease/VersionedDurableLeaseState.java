package io.troupe.lease;

/** The stored state of a Lease entity, in the current or the legacy format. */
sealed interface VersionedDurableLeaseState permits DurableLeaseState, LegacyDurableLeaseState {
  DurableLeaseState memory();
}
