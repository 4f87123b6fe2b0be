package io.troupe.node.relay;

import io.troupe.actors.errors.Result;
import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.sharding.Entities;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The stateless actor, at a well-known path, that forwards client requests unchanged to their
 * entities.
 */
public final class RequestForwardingActor {
  private RequestForwardingActor() {}

  public static Behavior<ClientRequestEnvelope> create(Entities entities) {
    return Behaviors.receive(
        (context, command) -> {
          switch (command) {
            case ClientRequestEnvelope.ToVolume c -> entities.tell(c.partition(), c.command());
            case ClientRequestEnvelope.ToMember c ->
                entities.tell(c.node(), c.partition(), c.command());
            case ClientRequestEnvelope.ToFile c -> entities.tell(c.file(), c.command());
            case ClientRequestEnvelope.ToReplica c -> entities.tell(c.osd(), c.file(), c.command());
            case ClientRequestEnvelope.ToDirectory c -> entities.tell(c.command());
            case ClientRequestEnvelope.GetActivity c ->
                c.replyTo()
                    .tell(
                        Result.ok(
                            ClientOperationMetrics.of(context.getSystem()).recent().report()));
            case ClientRequestEnvelope.ToGate c -> {} // untrusted clients never reach this actor
          }
          return Behaviors.same();
        });
  }
}
