package io.troupe.osd.persistence;

import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.pekko.CommitRoute;
import io.troupe.lsm.pekko.LsmStores;
import io.troupe.osd.store.NotReplicaSetMasterException;
import io.troupe.osd.store.ObjectIndexRecordStore;
import io.troupe.sharding.group.ReplicatedLogCommitRoute;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreRegistry;
import org.apache.pekko.persistence.state.javadsl.DurableStateUpdateStore;

/**
 * Connects the object stores of one node to the durable state plugin: the OSD's own store, and the
 * store of each set that the node serves. Thread-safe.
 */
public final class ObjectIndexPersistenceAdapter {
  /** The persistence id of the replicas that only this OSD has. */
  public static final String LOCAL_ID = "Replicas|local";

  private static final String SET_PREFIX = "Replicas|set-";

  /** A set's key ranges are fixed since release 0.2, so its state uses an index that it has. */
  private static final String SET_STATE_INDEX = "osd.store";

  private final DurableStateUpdateStore<Object> plugin;
  private final ObjectIndexRecordStore local;
  private final Map<String, CommitRoute> routes = new ConcurrentHashMap<>();
  private final AtomicLong writers = new AtomicLong();

  /** Registers the routes of sets with the plugin. Call it once for an ActorSystem. */
  @SuppressWarnings("unchecked") // the registry takes a raw class
  public ObjectIndexPersistenceAdapter(ActorSystem<?> system) {
    String pluginId = system.settings().config().getString("pekko.persistence.state.plugin");
    this.plugin =
        DurableStateStoreRegistry.get(system.classicSystem())
            .getDurableStateStoreFor(DurableStateUpdateStore.class, pluginId);
    LsmStores stores = LsmStores.get(system);
    this.local =
        new DurableStateRecordStore(ObjectIndexRecordStore.of(stores.store()), plugin, LOCAL_ID, 0);
    stores.addRoute(this::routeOf);
  }

  /** The records of the OSD's own object store. */
  public ObjectIndexRecordStore local() {
    return local;
  }

  /**
   * The records of a set that this node starts to serve. Commits to the records that an earlier
   * call returned for the same set fail from now on.
   *
   * @param replicated commits through the set's replicated log
   */
  public ObjectIndexRecordStore ofSet(int set, ObjectIndexRecordStore replicated) {
    String id = SET_PREFIX + set;
    long writer = writers.incrementAndGet();
    routes.put(id, new SetRoute(id, replicated, writer));
    return new DurableStateRecordStore(replicated, plugin, id, writer);
  }

  /** A set's commits must never fall back to this node's store alone. */
  private Optional<CommitRoute> routeOf(String id) {
    return id.startsWith(SET_PREFIX)
        ? Optional.ofNullable(routes.get(id))
            .or(
                () ->
                    Optional.of(
                        ReplicatedLogCommitRoute.closed(
                            "this node does not serve the object store " + id)))
        : Optional.empty();
  }

  /**
   * Sends the batches of a set's current writer to the set's log.
   *
   * @param writer fences off a closed store, whose last commits may still be queued
   */
  private record SetRoute(String id, ObjectIndexRecordStore replicated, long writer)
      implements CommitRoute {
    @Override
    public CompletionStage<Long> commit(WriteBatch batch) {
      return CompletableFuture.failedFuture(new NotReplicaSetMasterException(id));
    }

    @Override
    public CompletionStage<Long> commit(WriteBatch batch, long fence) {
      return fence == writer ? replicated.commit(batch, Durability.SYNC) : commit(batch);
    }

    @Override
    public String stateIndex() {
      return replicated.index(SET_STATE_INDEX).name();
    }

    /** Also avoids a deadlock: sets are opened on the plugin's read dispatcher. */
    @Override
    public boolean readsStateInline() {
      return true;
    }
  }
}
