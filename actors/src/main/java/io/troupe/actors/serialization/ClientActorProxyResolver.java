package io.troupe.actors.serialization;

import org.apache.pekko.actor.typed.ActorRef;

/**
 * Maps the actor addresses in a request to local proxy actors, for a client that must not address
 * actors of the cluster.
 */
@FunctionalInterface
public interface ClientActorProxyResolver {
  /** Returns the proxy, or throws a {@link SerializationException} if there is none. */
  ActorRef<?> resolve(String address);
}
