package io.troupe.gateway.ports;

import io.troupe.actors.volume.OperationId;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;
import java.util.UUID;

/**
 * Allocates the operation ids of one client's changes. It takes the lowest free slot, so a client
 * uses only as many slots as its peak number of changes in flight. Thread-safe.
 */
final class ChangeIds {
  private final UUID client;
  private final BitSet taken = new BitSet();
  private long[] numbers = new long[8];

  ChangeIds(UUID client) {
    this.client = client;
  }

  /** Returns the id for a new change, or empty if all slots are in use. */
  synchronized Optional<OperationId> take() {
    int place = taken.nextClearBit(0);
    if (place == OperationId.PLACES) {
      return Optional.empty();
    }
    taken.set(place);
    if (place == numbers.length) {
      numbers = Arrays.copyOf(numbers, 2 * place);
    }
    return Optional.of(new OperationId(client, place, ++numbers[place]));
  }

  /** Frees the slot of a change that will not be retried. */
  synchronized void giveBack(OperationId id) {
    taken.clear(id.place());
  }
}
