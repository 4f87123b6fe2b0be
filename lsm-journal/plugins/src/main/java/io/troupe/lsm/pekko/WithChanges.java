package io.troupe.lsm.pekko;

import io.troupe.lsm.Durability;
import java.util.List;

/**
 * An event or durable state together with record changes that are not part of it. The plugins store
 * only the payload, in one atomic batch with the changes, so that large values are written once.
 *
 * @param payload what is serialized, and what a reader gets back
 */
public record WithChanges(
    Object payload, List<RecordChange> changes, boolean reclaims, Durability durability)
    implements RecordedEvent {
  /** Returns the object to serialize, without its wrappers. */
  static Object payloadOf(Object written) {
    Object unfenced = Fenced.payloadOf(written);
    return unfenced instanceof WithChanges with ? with.payload() : unfenced;
  }
}
