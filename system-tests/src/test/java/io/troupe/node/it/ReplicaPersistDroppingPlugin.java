package io.troupe.node.it;

import com.typesafe.config.Config;
import io.troupe.lsm.pekko.LsmDurableStateStore;
import io.troupe.lsm.pekko.LsmDurableStateStoreProvider;
import io.troupe.osd.replica.ReplicaState;
import io.troupe.osd.replica.ReplicaStateMapping;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.DurableStateStoreProvider;
import org.apache.pekko.persistence.state.scaladsl.DurableStateUpdateStore;
import org.apache.pekko.persistence.state.scaladsl.GetObjectResult;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;

/**
 * A durable state plugin that prints what Replica entities recover, and drops what they persist. It
 * changes only the Scala interface, through which Pekko's persistent behaviours call a plugin.
 */
public final class ReplicaPersistDroppingPlugin
    implements DurableStateStoreProvider, DurableStateUpdateStore<Object> {
  private final LsmDurableStateStoreProvider real;

  /** Called by Pekko. */
  public ReplicaPersistDroppingPlugin(ExtendedActorSystem system, Config config) {
    real = new LsmDurableStateStoreProvider(system, config);
  }

  static String recoveryLine(String id, ReplicaState state) {
    return "recovered " + id + " epoch=" + state.truncateEpoch() + " version=" + state.version();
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
    return real.scaladslDurableStateStore()
        .getObject(id)
        .map(
            found -> {
              if (found.value().isDefined() && found.value().get() instanceof ReplicaState state) {
                System.out.println(recoveryLine(id, state));
              }
              return found;
            },
            ExecutionContext.fromExecutor(Runnable::run));
  }

  @Override
  public Future<Done> upsertObject(String id, long revision, Object value, String tag) {
    return id.startsWith(ReplicaStateMapping.ENTITY_TYPE + "|")
        ? Future.successful(Done.getInstance())
        : real.scaladslDurableStateStore().upsertObject(id, revision, value, tag);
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
