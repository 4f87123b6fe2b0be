package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import java.util.concurrent.CompletionStage;

/** The subset of {@link Store} that replication groups use. */
public interface ReplicationGroupBackingStore {

  Index index(String name);

  /** Commits batches in submission order. Never blocks. */
  CompletionStage<Long> commit(WriteBatch batch, Durability durability);

  /**
   * Commits and waits.
   *
   * @throws StoreException when it failed
   */
  long commitAndWait(WriteBatch batch, Durability durability);

  /** Pins what is committed and visible. Never blocks. */
  Snapshot snapshot();

  /** Whether the store accepts batches that need space. */
  boolean hasSpace();

  /**
   * Whether a nearly full store has enough reserve for the writes that a group needs to make
   * progress.
   */
  default boolean hasReserve() {
    return true;
  }

  /** See {@link Store#tableBytes}. With 0, a group keeps no more log than its limits allow. */
  default long tableBytes(Index index, KeyRange range) {
    return 0;
  }

  /** Adapts a node's store. */
  static ReplicationGroupBackingStore of(Store store) {
    return new ReplicationGroupBackingStore() {
      @Override
      public Index index(String name) {
        return store.index(name);
      }

      @Override
      public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
        // Commit inline: applied entries are already on disk, and the proposer has already waited
        // for their sync.
        return durability == Durability.OS
            ? store.commitHere(batch)
            : store.commit(batch, durability);
      }

      @Override
      public long commitAndWait(WriteBatch batch, Durability durability) {
        return store.commitAndWait(batch, durability);
      }

      @Override
      public Snapshot snapshot() {
        return store.snapshot();
      }

      @Override
      public boolean hasSpace() {
        return store.hasRoom();
      }

      @Override
      public boolean hasReserve() {
        return store.hasReserve();
      }

      @Override
      public long tableBytes(Index index, KeyRange range) {
        return store.tableBytes(index, range);
      }
    };
  }
}
