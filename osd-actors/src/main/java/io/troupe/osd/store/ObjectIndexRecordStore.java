package io.troupe.osd.store;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.Versioned;
import io.troupe.lsm.WriteBatch;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The object index's interface to the LSM store. Tests substitute records that are lost as on a
 * real disk. Thread-safe.
 */
public interface ObjectIndexRecordStore {
  Index index(String name);

  /**
   * Returns the value of a key, which must not be modified.
   *
   * @throws StoreException if it cannot be read
   */
  Optional<byte[]> get(Index index, byte[] key);

  /** Returns the value with the sequence number of the commit that wrote it. */
  Optional<Versioned> getVersioned(Index index, byte[] key);

  /** Returns an ascending snapshot cursor. */
  Cursor cursor(Index index, KeyRange range);

  /** Returns a descending snapshot cursor. */
  Cursor cursorReverse(Index index, KeyRange range);

  /** Returns the size limit of a batch that combines several changes. */
  default long maxBatchBytes() {
    return 4 << 20;
  }

  /**
   * Commits a batch without blocking. Batches become visible in the order of the calls, and a power
   * loss drops only the newest ones.
   *
   * @return its sequence number, greater than those of commits that completed before the call;
   *     fails with {@link StoreException}
   */
  CompletionStage<Long> commit(WriteBatch batch, Durability durability);

  /** Wraps an LSM store, which the caller still owns. */
  static ObjectIndexRecordStore of(Store store) {
    return new ObjectIndexRecordStore() {
      @Override
      public Index index(String name) {
        return store.index(name);
      }

      @Override
      public Optional<byte[]> get(Index index, byte[] key) {
        return store.get(index, key);
      }

      @Override
      public Optional<Versioned> getVersioned(Index index, byte[] key) {
        return store.getVersioned(index, key);
      }

      @Override
      public Cursor cursor(Index index, KeyRange range) {
        return store.cursor(index, range);
      }

      @Override
      public Cursor cursorReverse(Index index, KeyRange range) {
        return store.cursorReverse(index, range);
      }

      @Override
      public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
        return store.commit(batch, durability);
      }
    };
  }
}
