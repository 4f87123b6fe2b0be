package io.troupe.lsm.pekko;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Deletes an entity's events and their query index entries in bounded batches, oldest first, so
 * that a crash leaves no gap among the remaining events.
 *
 * @param commit commits a batch of deletes, even on a nearly full disk
 */
record JournalEventDeleter(
    Store store,
    EventJournalIndexLayout indices,
    Function<WriteBatch, CompletionStage<Long>> commit,
    String persistenceId,
    long to,
    Executor blocking) {
  /** Bounds the memory used by a large deletion. */
  private static final int MAX_BATCH_EVENTS = 1_000;

  /** Keeps a routed batch small enough for one message. */
  private static final int BATCH_BYTES = 128 << 10;

  CompletionStage<Void> runFrom(long from) {
    if (from > to) {
      return CompletableFuture.completedFuture(null);
    }
    WriteBatch batch = new WriteBatch();
    long done = to;
    try (Cursor c =
        store.cursor(indices.events(), PersistenceKeyCodec.range(persistenceId, from, to))) {
      int events = 0;
      while (c.next()) {
        add(batch, c.key().clone(), c.value());
        if (++events == MAX_BATCH_EVENTS || batch.bytes() > BATCH_BYTES) {
          done = PersistenceKeyCodec.number(c.key());
          break;
        }
      }
    }
    long last = done;
    batch.put(
        indices.deleted(),
        PersistenceKeyCodec.plain(persistenceId),
        PersistenceKeyCodec.ordinal(last));
    return commit.apply(batch).thenComposeAsync(sequence -> runFrom(last + 1), blocking);
  }

  private void add(WriteBatch batch, byte[] key, byte[] record) {
    batch.delete(indices.events(), key);
    JournalEventFormat.QueryIndexKeys entry = JournalEventFormat.indexed(key, record);
    if (entry.ordinal() != 0) {
      batch.delete(indices.log(), PersistenceKeyCodec.ordinal(entry.ordinal()));
      for (String tag : entry.tags()) {
        batch.delete(indices.tags(), PersistenceKeyCodec.numbered(tag, entry.ordinal()));
      }
    }
  }
}
