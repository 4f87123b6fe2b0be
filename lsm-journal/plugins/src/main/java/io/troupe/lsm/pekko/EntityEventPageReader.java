package io.troupe.lsm.pekko;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.follow.Page;
import io.troupe.lsm.pekko.follow.Pages;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** Reads one persistence id's events in pages. Positions are sequence numbers. */
final class EntityEventPageReader implements Pages<StoredEvent> {
  private final Store store;
  private final EventJournalIndexLayout indices;
  private final JournalEventFormat format;
  private final String id;
  private final long to;
  private final QueryPageLimit limit;
  private final boolean live;
  private OptionalLong end = OptionalLong.empty();

  EntityEventPageReader(
      Store store,
      EventJournalIndexLayout indices,
      JournalEventFormat format,
      String id,
      long to,
      QueryPageLimit limit,
      boolean live) {
    this.store = store;
    this.indices = indices;
    this.format = format;
    this.id = id;
    this.to = to;
    this.limit = limit;
    this.live = live;
  }

  @Override
  public Page<StoredEvent> read(long position) {
    List<StoredEvent> found = new ArrayList<>();
    try (Snapshot snapshot = store.snapshot()) {
      if (live || end.isEmpty()) {
        long highest =
            snapshot
                .get(indices.highest(), PersistenceKeyCodec.plain(id))
                .map(PersistenceKeyCodec::number)
                .orElse(0L);
        end = OptionalLong.of(Math.min(to, highest));
      }
      long last = end.getAsLong();
      if (position < last) {
        long bytes = 0;
        try (Cursor c =
            snapshot.cursor(indices.events(), PersistenceKeyCodec.range(id, position + 1, last))) {
          while (c.next()) {
            found.add(format.decode(c.key(), c.value()));
            bytes += c.value().length;
            if (limit.isReached(found.size(), bytes)) {
              return new Page<>(found, PersistenceKeyCodec.number(c.key()), Page.Then.READ_ON);
            }
          }
        }
      }
      boolean more = live && last < to;
      return new Page<>(found, Math.max(position, last), more ? Page.Then.WAIT : Page.Then.END);
    }
  }
}
