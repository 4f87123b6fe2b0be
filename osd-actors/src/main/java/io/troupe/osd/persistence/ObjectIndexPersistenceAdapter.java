package io.troupe.osd.persistence;

import io.troupe.lsm.Durability;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.lsm.pekko.batch.SharedBatchWriter;
import io.troupe.osd.store.NotReplicaSetMasterException;
import io.troupe.osd.store.ObjectIndexRecordStore;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Gives each object store of a node its batch writer of the persistence plugin: the OSD's own
 * store, and the store of each set that the node serves. Thread-safe.
 */
public final class ObjectIndexPersistenceAdapter {
  /**
   * The writer of a set outlives its stores, so that a store's commits follow its predecessor's.
   */
  private record SetWriter(SharedBatchWriter batches, AtomicLong newestStore) {}

  private final ObjectIndexRecordStore local;
  private final Map<Integer, SetWriter> sets = new ConcurrentHashMap<>();

  public ObjectIndexPersistenceAdapter(ActorSystem<?> system) {
    ObjectIndexRecordStore stored = ObjectIndexRecordStore.of(LsmStores.get(system).store());
    this.local =
        new SharedBatchRecordStore(
            stored, new SharedBatchWriter(stored.maxBatchBytes()), stored::commit);
  }

  /** The records of the OSD's own object store. */
  public ObjectIndexRecordStore local() {
    return local;
  }

  /**
   * The records of a set that this node starts to serve. Commits to the records that an earlier
   * call returned for the same set fail from now on, even if they are already queued.
   *
   * @param replicated commits through the set's replicated log
   */
  public ObjectIndexRecordStore ofSet(int set, ObjectIndexRecordStore replicated) {
    SetWriter writer =
        sets.computeIfAbsent(
            set,
            _ ->
                new SetWriter(new SharedBatchWriter(replicated.maxBatchBytes()), new AtomicLong()));
    long store = writer.newestStore().incrementAndGet();
    return new SharedBatchRecordStore(
        replicated,
        writer.batches(),
        (batch, durability) ->
            store == writer.newestStore().get()
                ? replicated.commit(batch, Durability.SYNC)
                : CompletableFuture.failedFuture(
                    new NotReplicaSetMasterException("replica set " + set)));
  }
}
