package io.troupe.lsm.pekko;

import io.troupe.lsm.Index;
import io.troupe.lsm.Store;

/**
 * The journal's indices. {@link PersistenceKeyCodec} defines the key encodings.
 *
 * <pre>
 *   index            key                 value
 *   journal.events   persistence id, nr  the event, see JournalEventFormat
 *   journal.highest  persistence id      highest sequence number (u64), never deleted
 *   journal.deleted  persistence id      highest deleted sequence number (u64)
 *   journal.log      ordinal             slice (u16), key of the event
 *   journal.tags     tag, ordinal        key of the event
 *   journal.ids      ordinal             persistence id, written with its first event
 * </pre>
 *
 * <p>The last three are written only if {@code lsm-journal.query-index} is on.
 */
record EventJournalIndexLayout(
    Index events, Index highest, Index deleted, Index log, Index tags, Index ids) {
  static final String EVENTS = "journal.events";
  static final String HIGHEST = "journal.highest";
  static final String DELETED = "journal.deleted";

  static EventJournalIndexLayout of(Store store) {
    return new EventJournalIndexLayout(
        store.index(EVENTS),
        store.index(HIGHEST),
        store.index(DELETED),
        store.index("journal.log"),
        store.index("journal.tags"),
        store.index("journal.ids"));
  }
}
