package io.troupe.lsm;

import java.util.concurrent.CompletionStage;

/**
 * A running background export of a snapshot to a new store. Closing the snapshot does not affect
 * the export; closing the store fails it. Thread-safe.
 */
public interface Materialisation {

  /**
   * Completes on the export thread, with the number of entries, once the new store is durable.
   * Fails with a {@link java.util.concurrent.CancellationException} or a {@link StoreException}
   * (CLOSED, CORRUPT, NO_SPACE, FAILED). The directory then holds an incomplete copy, which cannot
   * be opened and which the next attempt removes.
   */
  CompletionStage<Long> done();

  /** How many entries have been written so far. */
  long entries();

  /** How many bytes of keys and values have been written so far. */
  long bytes();

  /** Requests cancellation. Has no effect after completion. */
  void cancel();
}
