package io.troupe.actors.lease;

/** A message to the actor that manages all leases of a node. Only batches come from other nodes. */
public interface LeaseNodeCommand {}
