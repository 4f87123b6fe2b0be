package io.troupe.gateway.rpc;

import io.troupe.actors.session.SessionEvent;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** The actor of one client session, which receives the cluster's notifications. */
public final class SessionEventActor {
  private SessionEventActor() {}

  /**
   * Creates the behaviour.
   *
   * @param client handles each event; must not block
   */
  public static Behavior<SessionEvent> create(Consumer<SessionEvent> client) {
    return Behaviors.supervise(
            Behaviors.<SessionEvent>receiveMessage(
                event -> {
                  client.accept(event);
                  return Behaviors.same();
                }))
        .onFailure(SupervisorStrategy.resume()); // all opens would end with the actor
  }
}
