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
 * What the object index needs of the node's LSM store: the one seam between them, so that tests can
 * put records under it that are lost as a disk may lose them. Thread-safe.
 */
public interface Records {
  Index index(String name);

  /**
   * The value of a key, not to be modified.
   *
   * @throws StoreException where it cannot be read
   */
  Optional<byte[]> get(Index index, byte[] key);

  /** The same, with the number of the commit that wrote it. */
  Optional<Versioned> getVersioned(Index index, byte[] key);

  /** Ascending, as of now. */
  Cursor cursor(Index index, KeyRange range);

  /** Descending, as of now. */
  Cursor cursorReverse(Index index, KeyRange range);

  /** More than one change does not go into a batch that is larger. */
  default long mostBytes() {
    return 4 << 20;
  }

  /**
   * Commits a batch; visible from then on. Batches take effect in the order of the calls, and a
   * loss of power takes none without those after it. Never blocks.
   *
   * @return its number, greater than those of commits that completed before the call; fails with
   *     {@link StoreException}
   */
  CompletionStage<Long> commit(WriteBatch batch, Durability durability);

  /** Those of a store, which stays its owner's. */
  static Records of(Store store) {
    return new Records() {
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
