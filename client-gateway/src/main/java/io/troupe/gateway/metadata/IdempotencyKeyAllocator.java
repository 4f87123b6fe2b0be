package io.troupe.gateway.metadata;

import io.troupe.actors.volume.OperationId;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;
import java.util.UUID;

/**
 * Allocates the operation ids of one client's changes. It takes the lowest free slot, so a client
 * uses only as many slots as its peak number of changes in flight. Thread-safe, because all volumes
 * of a client share it.
 */
final class IdempotencyKeyAllocator {
  private final UUID client;
  private final BitSet inUse = new BitSet();
  private long[] sequenceNumbers = new long[8];

  IdempotencyKeyAllocator(UUID client) {
    this.client = client;
  }

  /** Returns the id for a new change, or empty if all slots are in use. */
  synchronized Optional<OperationId> allocate() {
    int slot = inUse.nextClearBit(0);
    if (slot == OperationId.PLACES) {
      return Optional.empty();
    }
    inUse.set(slot);
    if (slot == sequenceNumbers.length) {
      sequenceNumbers = Arrays.copyOf(sequenceNumbers, 2 * slot);
    }
    return Optional.of(new OperationId(client, slot, ++sequenceNumbers[slot]));
  }

  /** Frees the slot of a change that will not be retried. */
  synchronized void release(OperationId id) {
    inUse.clear(id.place());
  }
}
