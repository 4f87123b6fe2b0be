package io.troupe.sharding;

import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityContext;
import org.apache.pekko.cluster.sharding.typed.javadsl.EntityTypeKey;
import org.apache.pekko.japi.function.Function;

/**
 * An entity type that this node runs.
 *
 * @param stopMessage sent to an entity to passivate it
 * @param maxActive maximum number of live entities; the least recently used are passivated first
 * @param dispatcher configuration path of their dispatcher; empty for the default
 */
public record HostedEntitySpec<M>(
    EntityTypeKey<M> type,
    Function<EntityContext<M>, Behavior<M>> factory,
    M stopMessage,
    int maxActive,
    String dispatcher) {
  public HostedEntitySpec {
    if (maxActive < 1) {
      throw new IllegalArgumentException("maxActive must be positive: " + maxActive);
    }
  }
}
