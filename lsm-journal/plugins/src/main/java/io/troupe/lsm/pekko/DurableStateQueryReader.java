package io.troupe.lsm.pekko;

import io.troupe.lsm.Index;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.DurableStateFormat.StoredState;
import io.troupe.lsm.pekko.follow.Pages;
import io.troupe.lsm.pekko.follow.Signals;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.persistence.query.DeletedDurableState;
import org.apache.pekko.persistence.query.DurableStateChange;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.UpdatedDurableState;

/** The blocking read side of the durable state store's queries. */
final class DurableStateQueryReader {
  private final Store store;
  private final DurableStateIndexLayout indices;
  private final DurableStateFormat format;
  private final QueryOffsetSequencer order;
  private final Signals signals;
  private final boolean indexed;

  DurableStateQueryReader(
      Store store,
      DurableStateFormat format,
      QueryOffsetSequencer order,
      Signals signals,
      boolean indexed) {
    this.store = store;
    this.indices = DurableStateIndexLayout.of(store);
    this.format = format;
    this.order = order;
    this.signals = signals;
    this.indexed = indexed;
  }

  /** Returns the notifier that signals newly readable changes. */
  Signals signals() {
    return signals;
  }

  /** The newest change of each state with a tag; positions are ordinals. */
  Pages<DurableStateChange<Object>> byTag(String tag, int pageSize, boolean live) {
    return pages(
        indexed().tags(),
        (from, to) -> PersistenceKeyCodec.range(tag, from, to),
        this::change,
        pageSize,
        live);
  }

  /** The newest change of each state in some slices; positions are ordinals. */
  Pages<DurableStateChange<Object>> bySlices(
      String entityType, int min, int max, int pageSize, boolean live) {
    EntitySliceRange entitySliceRange = new EntitySliceRange(entityType, min, max);
    return pages(
        indexed().log(),
        PersistenceKeyCodec::ordinals,
        (snapshot, key, value) -> {
          if (!entitySliceRange.contains(EntitySliceRange.slice(value))) {
            return Optional.empty();
          }
          byte[] id = EntitySliceRange.key(value);
          return entitySliceRange.contains(PersistenceKeyCodec.name(id, id.length))
              ? change(snapshot, key, id)
              : Optional.empty();
        },
        pageSize,
        live);
  }

  /** Returns, in byte order, persistence ids that have or had a state. */
  List<String> idsAfter(Optional<String> after, int limit) {
    return PersistenceKeyCodec.namesAfter(store, indices.states(), after, limit);
  }

  private Optional<SizedQueryResult<DurableStateChange<Object>>> change(
      Snapshot snapshot, byte[] key, byte[] plain) {
    return snapshot
        .get(indices.states(), plain)
        .map(
            record ->
                new SizedQueryResult<>(
                    change(PersistenceKeyCodec.name(plain, plain.length), record), record.length));
  }

  private DurableStateChange<Object> change(String id, byte[] record) {
    StoredState stored = format.decode(id, record);
    Offset offset = Offset.sequence(stored.head().ordinal());
    long revision = stored.head().revision();
    return stored.value().isPresent()
        ? new UpdatedDurableState<>(id, revision, stored.value().get(), offset, stored.timestamp())
        : new DeletedDurableState<>(id, revision, offset, stored.timestamp());
  }

  private Pages<DurableStateChange<Object>> pages(
      Index index,
      QueryIndexPageReader.KeyRangeFactory range,
      QueryIndexPageReader.EntryResolver<DurableStateChange<Object>> entry,
      int pageSize,
      boolean live) {
    return new QueryIndexPageReader<>(
        store, order, index, range, entry, new QueryPageLimit(pageSize), live);
  }

  private DurableStateIndexLayout indexed() {
    if (!indexed) {
      throw new IllegalStateException(
          "lsm-journal.query-index is off: this query needs that index, which covers only what is written while the setting is on");
    }
    return indices;
  }
}
