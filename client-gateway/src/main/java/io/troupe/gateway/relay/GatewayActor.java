package io.troupe.gateway.relay;

import io.troupe.sharding.Entities;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The stateless actor, at a well-known path, that forwards client requests unchanged to their
 * entities.
 */
public final class GatewayActor {
  /** The actor's name under {@code /system}. */
  public static final String NAME = "gateway";

  private GatewayActor() {}

  public static Behavior<RelayCommand> create(Entities entities) {
    return Behaviors.receiveMessage(
        command -> {
          switch (command) {
            case RelayCommand.ToVolume c -> entities.tell(c.partition(), c.command());
            case RelayCommand.ToMember c -> entities.tell(c.node(), c.partition(), c.command());
            case RelayCommand.ToFile c -> entities.tell(c.file(), c.command());
            case RelayCommand.ToReplica c -> entities.tell(c.osd(), c.file(), c.command());
            case RelayCommand.ToDirectory c -> entities.tell(c.command());
            case RelayCommand.ToGate c -> {} // untrusted clients never reach this actor
          }
          return Behaviors.same();
        });
  }
}
