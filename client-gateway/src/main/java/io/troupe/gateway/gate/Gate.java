package io.troupe.gateway.gate;

import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Security;
import io.troupe.gateway.io.Guarded;
import io.troupe.gateway.relay.DirectRequests;
import io.troupe.gateway.relay.RelayCommand;
import io.troupe.gateway.relay.SessionNews;
import io.troupe.sharding.Entities;
import io.troupe.sharding.Registry;
import io.troupe.sharding.security.Signer;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * A node's gate: creates the handler of each client connection, and holds their shared state.
 * Thread-safe.
 */
public final class Gate implements DirectRequests.Guests {
  private final ActorSystem<?> system;
  private final Entities entities;
  private final Signer signer;
  private final GuestSessions sessions;
  private final OpenWays ways = new OpenWays(System::nanoTime);

  private Gate(ActorSystem<?> system, Entities entities, Signer signer) {
    this.system = system;
    this.entities = entities;
    this.signer = signer;
    this.sessions = new GuestSessions(system, System::nanoTime);
  }

  /** Starts a gate that stops with the actor system. */
  public static Gate start(ActorSystem<?> system, Entities entities, Signer signer) {
    Gate gate = new Gate(system, entities, signer);
    system
        .scheduler()
        .scheduleWithFixedDelay(
            GuestSessions.TICK,
            GuestSessions.TICK,
            () -> Guarded.run("sessions", gate.sessions::tick),
            system.executionContext());
    return gate;
  }

  @Override
  public DirectRequests.Visit ofTrusted(
      ActorRef<RelayCommand> gateway, Consumer<SessionNews> tell) {
    return new TrustedVisit(
        tell, gateway, entities, Registry.get(system), Security.of(system), sessions);
  }

  @Override
  public DirectRequests.Visit of(Bearer guest, Consumer<SessionNews> tell) {
    return new GuestVisit(
        guest, tell, entities, Registry.get(system), Security.of(system), signer, sessions, ways);
  }
}
