package io.troupe.actors.volume;

import java.util.UUID;

/**
 * Identifies one change request across its retries. A client has slots that each hold one request
 * at a time. The server remembers only the last result of each slot, which bounds its state.
 *
 * @param client a random id for one run of a client
 * @param place 0..{@link #PLACES} - 1
 * @param number the sequence number within the slot, starting at 1
 */
public record OperationId(UUID client, int place, long number) {
  /** The maximum number of changes that a client may have in flight. */
  public static final int PLACES = 1 << 16;

  public OperationId {
    if (place < 0 || place >= PLACES || number < 1) {
      throw new IllegalArgumentException(
          "invalid operation id: slot " + place + ", number " + number);
    }
  }
}
