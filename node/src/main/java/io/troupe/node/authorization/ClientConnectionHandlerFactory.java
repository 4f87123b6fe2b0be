package io.troupe.node.authorization;

import io.troupe.actors.metrics.ClientOperationMetrics;
import io.troupe.actors.policy.PolicyRegistry;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import io.troupe.gateway.io.BackgroundExceptionHandler;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.gateway.relay.SessionEventEnvelope;
import io.troupe.node.relay.ClientRequestDispatcher;
import io.troupe.sharding.ClusterViewCache;
import io.troupe.sharding.Entities;
import io.troupe.sharding.security.CapabilitySigner;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * A node's gate: creates the handler of each client connection, and holds their shared state.
 * Thread-safe.
 */
public final class ClientConnectionHandlerFactory
    implements ClientRequestDispatcher.ConnectionHandlerFactory {
  private final ActorSystem<?> system;
  private final Entities entities;
  private final CapabilitySigner signer;
  private final SessionProxyRegistry sessions;
  private final SearchPermissionCache searchPermissions =
      new SearchPermissionCache(System::nanoTime);

  private ClientConnectionHandlerFactory(
      ActorSystem<?> system, Entities entities, CapabilitySigner signer) {
    this.system = system;
    this.entities = entities;
    this.signer = signer;
    this.sessions = new SessionProxyRegistry(system, System::nanoTime);
  }

  /** Starts a gate that stops with the actor system. */
  public static ClientConnectionHandlerFactory start(
      ActorSystem<?> system, Entities entities, CapabilitySigner signer) {
    ClientConnectionHandlerFactory gate =
        new ClientConnectionHandlerFactory(system, entities, signer);
    system
        .scheduler()
        .scheduleWithFixedDelay(
            SessionProxyRegistry.TICK,
            SessionProxyRegistry.TICK,
            () -> BackgroundExceptionHandler.run("sessions", gate.sessions::tick),
            system.executionContext());
    return gate;
  }

  @Override
  public ClientRequestDispatcher.ConnectionHandler ofTrusted(
      ActorRef<ClientRequestEnvelope> gateway, Consumer<SessionEventEnvelope> eventSink) {
    return new TrustedConnectionHandler(
        eventSink,
        gateway,
        entities,
        ClusterViewCache.get(system),
        TlsContext.of(system),
        sessions);
  }

  @Override
  public ClientRequestDispatcher.ConnectionHandler ofUntrusted(
      CertificateSubject client, Consumer<SessionEventEnvelope> eventSink) {
    return new UntrustedConnectionHandler(
        client,
        eventSink,
        entities,
        ClusterViewCache.get(system),
        TlsContext.of(system),
        signer,
        sessions,
        searchPermissions,
        PolicyRegistry.get(system),
        ClientOperationMetrics.of(system).recent());
  }
}
