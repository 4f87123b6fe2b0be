package io.troupe.sharding;

import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.Snapshot;
import io.troupe.lsm.Store;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.group.ReplicationGroupBackingStore;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A store that can appear full or hung. While hung, it performs commits but does not complete them.
 */
final class FaultInjectingGroupStore implements ReplicationGroupBackingStore {
  private final ReplicationGroupBackingStore store;
  private volatile CompletableFuture<Void> disk = CompletableFuture.completedFuture(null);
  private volatile boolean full;
  private final AtomicBoolean broken = new AtomicBoolean();

  FaultInjectingGroupStore(Store store) {
    this.store = ReplicationGroupBackingStore.of(store);
  }

  void hang() {
    disk = new CompletableFuture<>();
  }

  void resume() {
    disk.complete(null);
  }

  void full(boolean now) {
    full = now;
  }

  /** Makes the next free space check throw. */
  void breakOnce() {
    broken.set(true);
  }

  @Override
  public Index index(String name) {
    return store.index(name);
  }

  @Override
  public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    return store.commit(batch, durability).thenCombine(disk, (sequence, answered) -> sequence);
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
    if (broken.getAndSet(false)) {
      throw new IllegalStateException("the store is broken");
    }
    return !full && store.hasSpace();
  }
}
