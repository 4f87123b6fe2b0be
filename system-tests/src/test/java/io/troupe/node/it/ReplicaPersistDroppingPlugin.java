package io.troupe.node.it;

import com.typesafe.config.Config;
import io.troupe.osd.replica.ReplicaState;
import io.troupe.osd.replica.ReplicaStateMapping;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.persistence.state.scaladsl.GetObjectResult;
import scala.concurrent.ExecutionContext;
import scala.concurrent.Future;

/**
 * A durable state plugin that prints what Replica entities recover, and drops what they persist. It
 * changes only the Scala interface, through which Pekko's persistent behaviours call a plugin.
 */
public final class ReplicaPersistDroppingPlugin extends PersistDroppingPlugin {
  /** Called by Pekko. */
  public ReplicaPersistDroppingPlugin(ExtendedActorSystem system, Config config) {
    super(system, config, ReplicaStateMapping.ENTITY_TYPE);
  }

  static String recoveryLine(String id, ReplicaState state) {
    return "recovered " + id + " epoch=" + state.truncateEpoch() + " version=" + state.version();
  }

  @Override
  public Future<GetObjectResult<Object>> getObject(String id) {
    return super.getObject(id)
        .map(
            found -> {
              if (found.value().isDefined() && found.value().get() instanceof ReplicaState state) {
                System.out.println(recoveryLine(id, state));
              }
              return found;
            },
            ExecutionContext.fromExecutor(Runnable::run));
  }
}
