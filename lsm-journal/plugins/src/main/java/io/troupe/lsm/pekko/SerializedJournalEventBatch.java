package io.troupe.lsm.pekko;

import io.troupe.lsm.Store;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import scala.jdk.javaapi.CollectionConverters;

/**
 * An atomic write that has been serialized and validated, so that only the store can still reject
 * it.
 */
record SerializedJournalEventBatch(
    String persistenceId, List<Event> events, RecordChangeSet changes) {
  record Event(long sequenceNr, byte[] key, byte[] record, List<String> tags) {}

  /** Serializes a write. Throws if serialization fails or the write is too large. */
  static SerializedJournalEventBatch of(
      Store store, JournalEventFormat format, AtomicWrite write, long now) {
    RecordChangeSet changes = new RecordChangeSet(store);
    List<Event> events = new ArrayList<>(write.size());
    byte[] id = PersistenceKeyCodec.plain(write.persistenceId());
    for (PersistentRepr repr : CollectionConverters.asJava(write.payload())) {
      Object event = repr.payload();
      List<String> tags = List.of();
      if (event instanceof Tagged tagged) {
        event = tagged.payload();
        tags = List.copyOf(CollectionConverters.asJava(tagged.tags()));
        tags.forEach(PersistenceKeyCodec::plain); // validates the tags as keys
      }
      byte[] record =
          format.encode(
              repr,
              WithChanges.payloadOf(event),
              tags,
              repr.timestamp() == 0 ? now : repr.timestamp());
      changes.addSize((long) id.length + record.length);
      events.add(
          new Event(
              repr.sequenceNr(),
              PersistenceKeyCodec.numbered(id, repr.sequenceNr()),
              record,
              tags));
      changes.add(event);
    }
    return new SerializedJournalEventBatch(write.persistenceId(), events, changes);
  }

  long lowestSequenceNr() {
    return events.getFirst().sequenceNr();
  }

  long highestSequenceNr() {
    return events.getLast().sequenceNr();
  }
}
