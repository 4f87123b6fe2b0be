package io.troupe.actors.serialization;

import org.apache.pekko.actor.typed.ActorRef;

/** The actors that stand in the place of those which a stranger names in a request. */
@FunctionalInterface
public interface Others {
  /** Throws a {@link SerializationException} where there is none. */
  ActorRef<?> at(String address);
}
