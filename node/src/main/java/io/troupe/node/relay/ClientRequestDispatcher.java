package io.troupe.node.relay;

import com.typesafe.config.Config;
import io.troupe.actors.ask.InlineAskPattern;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.serialization.ClientActorProxyResolver;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.serialization.SerializationException;
import io.troupe.gateway.relay.ClientReplyEnvelope;
import io.troupe.gateway.relay.ClientRequestEnvelope;
import io.troupe.gateway.relay.SessionEventEnvelope;
import io.troupe.sharding.Entities;
import io.troupe.sharding.compat.LegacyRequestServer;
import io.troupe.sharding.link.ClientRequestHandler;
import io.troupe.sharding.link.NodeConnectionListener;
import io.troupe.sharding.security.ArteryTlsProvider;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Dispatches the requests that arrive over client links, and sends each reply back over the same
 * link.
 */
public final class ClientRequestDispatcher implements ClientRequestHandler {
  private static final Logger LOG = LoggerFactory.getLogger(ClientRequestDispatcher.class);

  private static final String ARTERY = "pekko.remote.artery.";

  /** The longest time for which a client's request stays pending. */
  private static final Duration MAX_REQUEST_TIMEOUT = Duration.ofMinutes(10);

  /** Creates the handlers that mediate between client connections and the cluster. */
  public interface ConnectionHandlerFactory {
    /**
     * Creates the handler for a connection of an untrusted client.
     *
     * @param eventSink sends unsolicited session events to the client
     */
    ConnectionHandler ofUntrusted(
        CertificateSubject client, Consumer<SessionEventEnvelope> eventSink);

    /**
     * Creates the handler for a connection of a client whose key has no grant, or that needs no
     * key.
     */
    ConnectionHandler ofTrusted(
        ActorRef<ClientRequestEnvelope> gateway, Consumer<SessionEventEnvelope> eventSink);
  }

  /** Handles the requests of one client connection. */
  public interface ConnectionHandler extends ClientActorProxyResolver {
    /** Dispatches or refuses a request. The reply goes to the given actor. */
    void handle(ClientRequestEnvelope command, ActorRef<Object> asker);

    /** Returns the reply as the client may see it. */
    Object filterReply(ClientRequestEnvelope command, Object answer);

    /** Called for a message that is not a valid request. */
    void onMalformedRequest();
  }

  private final ActorSystem<?> system;
  private final Entities entities;
  private final ActorRef<ClientRequestEnvelope> gateway;
  private final KryoSerializer serializer;
  private final ConnectionHandlerFactory handlerFactory;

  private ClientRequestDispatcher(
      ActorSystem<?> system,
      Entities entities,
      ActorRef<ClientRequestEnvelope> gateway,
      ConnectionHandlerFactory handlerFactory) {
    this.handlerFactory = handlerFactory;
    this.system = system;
    this.entities = entities;
    this.gateway = gateway;
    this.serializer = KryoSerializer.of(system);
  }

  /**
   * Serves clients if {@link ArteryTlsProvider#allowsLinks}, and returns the port for those of
   * release 0.2.
   */
  public static Optional<LegacyRequestServer> serve(
      ActorSystem<?> system,
      NodeId self,
      Entities entities,
      ActorRef<ClientRequestEnvelope> gateway,
      ConnectionHandlerFactory handlerFactory) {
    Config config = system.settings().config();
    if (!ArteryTlsProvider.allowsLinks(system)) {
      return Optional.empty();
    }
    ClientRequestDispatcher requests =
        new ClientRequestDispatcher(system, entities, gateway, handlerFactory);
    NodeConnectionListener.of(system).ifPresent(port -> port.serve(requests));
    try {
      return Optional.of(
          LegacyRequestServer.open(
              config.getString(ARTERY + "canonical.hostname"),
              TlsContext.of(system),
              self,
              ClientRequestEnvelope.maxBytes(config),
              requests));
    } catch (IOException e) {
      LOG.warn(
          "event=no-direct-requests reason=\"{}\" effect=\"the request port for older clients is not open\"",
          e.getMessage());
      return Optional.empty();
    }
  }

  /** For a trusted client of release 0.2, whose sessions are remote actors. */
  @Override
  public void handle(byte[] request, Duration limit, Consumer<byte[]> answer) {
    AtomicReference<Optional<ClientRequestEnvelope>> decodedRequest =
        new AtomicReference<>(Optional.empty());
    CompletableFuture<Object> answered;
    try {
      answered =
          InlineAskPattern.ask(
              gateway,
              replyTo -> {
                ClientRequestEnvelope command =
                    (ClientRequestEnvelope) serializer.fromBinary(request, replyTo);
                decodedRequest.setPlain(Optional.of(command));
                return command;
              },
              limit,
              system);
    } catch (SerializationException e) {
      // perhaps from a newer client
      LOG.warn("event=request-refused reason=\"{}\"", e.getMessage());
      return;
    }
    var unused = answered.thenAccept(a -> sendReply(a, decodedRequest.getPlain(), answer));
  }

  @Override
  public Optional<ClientRequestHandler> forUntrustedClient(
      CertificateSubject client, Consumer<byte[]> eventSink) {
    return Optional.of(
        handler(
            handlerFactory.ofUntrusted(
                client, event -> eventSink.accept(serializer.toBinary(event)))));
  }

  @Override
  public ClientRequestHandler forTrustedClient(Consumer<byte[]> eventSink) {
    return handler(
        handlerFactory.ofTrusted(gateway, event -> eventSink.accept(serializer.toBinary(event))));
  }

  private ClientRequestHandler handler(ConnectionHandler connection) {
    return (request, limit, answer) -> handle(connection, request, limit, answer);
  }

  private void handle(
      ConnectionHandler connection, byte[] request, Duration limit, Consumer<byte[]> answer) {
    CompletableFuture<ActorRef<Object>> asker = new CompletableFuture<>();
    CompletableFuture<Object> answered =
        InlineAskPattern.ask(
            system.ignoreRef(),
            asker::complete,
            Duration.ofMillis(Math.clamp(limit.toMillis(), 1, MAX_REQUEST_TIMEOUT.toMillis())),
            system);
    Optional<ClientRequestEnvelope> decodedRequest = read(connection, request, asker.join());
    var unused =
        answered.thenAccept(
            a ->
                sendReply(
                    decodedRequest.map(command -> connection.filterReply(command, a)).orElse(a),
                    decodedRequest,
                    answer));
    if (decodedRequest.isPresent()) {
      connection.handle(decodedRequest.get(), asker.join());
    } else {
      connection.onMalformedRequest();
      asker.join().tell(Result.failed(Errno.EACCES, "the message is not a valid client request"));
    }
  }

  private Optional<ClientRequestEnvelope> read(
      ConnectionHandler connection, byte[] request, ActorRef<Object> asker) {
    try {
      return serializer.fromBinary(request, asker, connection)
              instanceof ClientRequestEnvelope command
          ? Optional.of(command)
          : Optional.empty();
    } catch (SerializationException e) {
      LOG.debug("event=request-unreadable reason=\"{}\"", e.getMessage());
      return Optional.empty();
    }
  }

  private void sendReply(
      Object reply, Optional<ClientRequestEnvelope> decodedRequest, Consumer<byte[]> to) {
    try {
      to.accept(
          serializer.toBinary(
              new ClientReplyEnvelope(reply, decodedRequest.flatMap(this::servingNode))));
    } catch (SerializationException e) {
      LOG.error("event=answer-not-sent", e);
    }
  }

  private Optional<NodeId> servingNode(ClientRequestEnvelope command) {
    return switch (command) {
      case ClientRequestEnvelope.ToVolume c -> entities.masterOf(c.partition());
      case ClientRequestEnvelope.ToMember c -> Optional.of(c.node());
      case ClientRequestEnvelope.ToFile c -> entities.masterOf(c.file().partition());
      case ClientRequestEnvelope.ToReplica c -> entities.nodeOf(c.osd());
      case ClientRequestEnvelope.Use c -> entities.masterOf(c.file().partition());
      case ClientRequestEnvelope.ToDirectory _,
          ClientRequestEnvelope.Stay _,
          ClientRequestEnvelope.GetActivity _ ->
          Optional.empty();
    };
  }
}
