package io.troupe.lsm.pekko;

import io.troupe.lsm.Index;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.follow.Pages;
import io.troupe.lsm.pekko.follow.Signals;
import java.util.List;
import java.util.Optional;

/**
 * The blocking read side of the journal's queries. Applications use {@link
 * io.troupe.lsm.pekko.query.LsmReadJournal} instead.
 */
public final class EventLog {
  private final Store store;
  private final EventJournalIndexLayout indices;
  private final JournalEventFormat format;
  private final QueryOffsetSequencer order;
  private final Signals signals;
  private final boolean indexed;

  EventLog(
      Store store,
      JournalEventFormat format,
      QueryOffsetSequencer order,
      Signals signals,
      boolean indexed) {
    this.store = store;
    this.indices = EventJournalIndexLayout.of(store);
    this.format = format;
    this.order = order;
    this.signals = signals;
    this.indexed = indexed;
  }

  /** Returns the slice of a persistence id. */
  public static int slice(String persistenceId) {
    return EntitySliceRange.of(persistenceId);
  }

  /** Returns the notifier that signals newly readable events. */
  public Signals signals() {
    return signals;
  }

  /** Events of one id; positions are sequence numbers. */
  public Pages<StoredEvent> byId(String id, long to, int pageSize, boolean live) {
    return new EntityEventPageReader(
        store, indices, format, id, to, new QueryPageLimit(pageSize), live);
  }

  /** Events with a tag; positions are ordinals. */
  public Pages<StoredEvent> byTag(String tag, int pageSize, boolean live) {
    return pages(
        indexed().tags(),
        (from, to) -> PersistenceKeyCodec.range(tag, from, to),
        (snapshot, key, value) -> event(snapshot, value),
        pageSize,
        live);
  }

  /** Events of some slices of an entity type; positions are ordinals. */
  public Pages<StoredEvent> bySlices(
      String entityType, int min, int max, int pageSize, boolean live) {
    EntitySliceRange entitySliceRange = new EntitySliceRange(entityType, min, max);
    return pages(
        indexed().log(),
        PersistenceKeyCodec::ordinals,
        (snapshot, key, value) -> {
          if (!entitySliceRange.contains(EntitySliceRange.slice(value))) {
            return Optional.empty();
          }
          byte[] event = EntitySliceRange.key(value);
          return entitySliceRange.contains(PersistenceKeyCodec.name(event))
              ? event(snapshot, event)
              : Optional.empty();
        },
        pageSize,
        live);
  }

  /** Persistence ids in the order of their first events; positions are ordinals. */
  public Pages<String> ids(int pageSize, boolean live) {
    return pages(
        indexed().ids(),
        PersistenceKeyCodec::ordinals,
        (snapshot, key, value) ->
            Optional.of(
                new SizedQueryResult<>(
                    PersistenceKeyCodec.name(value, value.length), value.length)),
        pageSize,
        live);
  }

  /** Returns the persistence ids that follow {@code after}, in byte order. */
  public List<String> idsAfter(Optional<String> after, int limit) {
    return PersistenceKeyCodec.namesAfter(store, indices.highest(), after, limit);
  }

  /** The highest sequence number ever written; empty when there was none. */
  public Optional<Long> highest(String id) {
    return store
        .get(indices.highest(), PersistenceKeyCodec.plain(id))
        .map(PersistenceKeyCodec::number);
  }

  public Optional<StoredEvent> event(String id, long sequenceNr) {
    byte[] key = PersistenceKeyCodec.numbered(id, sequenceNr);
    return store.get(indices.events(), key).map(record -> format.decode(key, record));
  }

  private Optional<SizedQueryResult<StoredEvent>> event(Snapshot snapshot, byte[] key) {
    return snapshot
        .get(indices.events(), key)
        .map(record -> new SizedQueryResult<>(format.decode(key, record), record.length));
  }

  private <T> Pages<T> pages(
      Index index,
      QueryIndexPageReader.KeyRangeFactory range,
      QueryIndexPageReader.EntryResolver<T> entry,
      int pageSize,
      boolean live) {
    return new QueryIndexPageReader<>(
        store, order, index, range, entry, new QueryPageLimit(pageSize), live);
  }

  private EventJournalIndexLayout indexed() {
    if (!indexed) {
      throw new IllegalStateException(
          "lsm-journal.query-index is off: this query needs that index, which covers only what is written while the setting is on");
    }
    return indices;
  }
}
