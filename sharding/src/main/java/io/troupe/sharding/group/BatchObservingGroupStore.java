package io.troupe.sharding.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/** Passes each batch of a group member to an observer, before readers can see it. Thread-safe. */
final class BatchObservingGroupStore implements ReplicationGroupBackingStore {
  private final ReplicationGroupBackingStore store;
  private Consumer<WriteBatch> observer = batch -> {};

  BatchObservingGroupStore(ReplicationGroupBackingStore store) {
    this.store = store;
  }

  /** See {@link ReplicationGroupHandle#observe}. */
  void observe(Consumer<WriteBatch> next) {
    synchronized (this) {
      observer = next;
    }
    store.commitAndWait(new WriteBatch(), Durability.SYNC); // completes after all earlier batches
  }

  @Override
  public synchronized CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    observer.accept(batch);
    return store.commit(batch, durability);
  }

  @Override
  public synchronized long commitAndWait(WriteBatch batch, Durability durability) {
    observer.accept(batch);
    return store.commitAndWait(batch, durability);
  }

  @Override
  public Index index(String name) {
    return store.index(name);
  }

  @Override
  public Snapshot snapshot() {
    return store.snapshot();
  }

  @Override
  public boolean hasSpace() {
    return store.hasSpace();
  }

  @Override
  public boolean hasReserve() {
    return store.hasReserve();
  }

  @Override
  public long tableBytes(Index index, KeyRange range) {
    return store.tableBytes(index, range);
  }
}
