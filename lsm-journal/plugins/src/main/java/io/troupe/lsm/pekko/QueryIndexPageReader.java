package io.troupe.lsm.pekko;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.Store;
import io.troupe.lsm.pekko.follow.Page;
import io.troupe.lsm.pekko.follow.Pages;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Reads pages of an index whose keys end in ordinals, up to the largest readable ordinal. A live
 * stream refreshes that bound on each read; a current stream fixes it on the first.
 */
final class QueryIndexPageReader<T> implements Pages<T> {
  /** Maximum number of entries scanned per read, matching or not. */
  private static final int MAX_SCANNED = 10_000;

  /** Resolves an index entry to a stream element. */
  interface EntryResolver<T> {
    /** Returns empty if the entry does not match or its target was deleted. */
    Optional<SizedQueryResult<T>> read(Snapshot snapshot, byte[] key, byte[] value);
  }

  interface KeyRangeFactory {
    KeyRange between(long from, long to);
  }

  private final Store store;
  private final QueryOffsetSequencer order;
  private final Index index;
  private final KeyRangeFactory range;
  private final EntryResolver<T> entry;
  private final QueryPageLimit limit;
  private final boolean live;
  private OptionalLong end = OptionalLong.empty();

  QueryIndexPageReader(
      Store store,
      QueryOffsetSequencer order,
      Index index,
      KeyRangeFactory range,
      EntryResolver<T> entry,
      QueryPageLimit limit,
      boolean live) {
    this.store = store;
    this.order = order;
    this.index = index;
    this.range = range;
    this.entry = entry;
    this.limit = limit;
    this.live = live;
  }

  @Override
  public Page<T> read(long position) {
    if (live || end.isEmpty()) {
      end = OptionalLong.of(order.visible());
    }
    long last = end.getAsLong();
    List<T> found = new ArrayList<>();
    if (position >= last) {
      return new Page<>(found, position, atEnd());
    }
    long bytes = 0;
    int scanned = 0;
    try (Snapshot snapshot = store.snapshot();
        Cursor c = snapshot.cursor(index, range.between(position + 1, last))) {
      while (c.next()) {
        Optional<SizedQueryResult<T>> read = entry.read(snapshot, c.key(), c.value());
        if (read.isPresent()) {
          found.add(read.get().element());
          bytes += read.get().bytes();
        }
        if (++scanned == MAX_SCANNED || limit.isReached(found.size(), bytes)) {
          return new Page<>(found, PersistenceKeyCodec.number(c.key()), Page.Then.READ_ON);
        }
      }
    }
    return new Page<>(found, last, atEnd());
  }

  private Page.Then atEnd() {
    return live ? Page.Then.WAIT : Page.Then.END;
  }
}
