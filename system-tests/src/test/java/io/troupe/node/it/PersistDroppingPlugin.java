package io.troupe.node.it;

import com.typesafe.config.Config;
import io.troupe.lsm.pekko.LsmDurableStateStore;
import io.troupe.lsm.pekko.LsmDurableStateStoreProvider;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.scaladsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.scaladsl.GetObjectResult;
import scala.concurrent.Future;

/**
 * A durable state plugin that drops what the entities of one type persist, and prints a line each
 * time.
 */
public abstract class PersistDroppingPlugin
    implements DurableStateStoreProvider, DurableStateUpdateStore<Object> {
  static final String DROPPED = "dropped a persist of ";

  private final LsmDurableStateStoreProvider real;
  private final String entityType;

  PersistDroppingPlugin(ExtendedActorSystem system, Config config, String entityType) {
    this.entityType = entityType;
    real = new LsmDurableStateStoreProvider(system, config);
  }

  @Override
  public DurableStateUpdateStore<Object> scaladslDurableStateStore() {
    return this;
  }

  @Override
  public LsmDurableStateStore javadslDurableStateStore() {
    return real.javadslDurableStateStore();
  }

  @Override
  public Future<GetObjectResult<Object>> getObject(String id) {
    return real.scaladslDurableStateStore().getObject(id);
  }

  @Override
  public Future<Done> upsertObject(String id, long revision, Object value, String tag) {
    return id.startsWith(entityType + "|")
        ? intercept(id, revision, value, tag)
        : store(id, revision, value, tag);
  }

  Future<Done> intercept(String id, long revision, Object value, String tag) {
    System.out.println(DROPPED + id);
    return Future.successful(Done.getInstance());
  }

  final Future<Done> store(String id, long revision, Object value, String tag) {
    return real.scaladslDurableStateStore().upsertObject(id, revision, value, tag);
  }

  @Override
  @SuppressWarnings("deprecation") // part of the trait
  public Future<Done> deleteObject(String id) {
    return real.scaladslDurableStateStore().deleteObject(id);
  }

  @Override
  public Future<Done> deleteObject(String id, long revision) {
    return real.scaladslDurableStateStore().deleteObject(id, revision);
  }
}
