package io.troupe.gateway.relay;

import com.typesafe.config.Config;
import io.troupe.actors.ask.Asks;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Security;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.serialization.Others;
import io.troupe.actors.serialization.SerializationException;
import io.troupe.sharding.Entities;
import io.troupe.sharding.link.NodePort;
import io.troupe.sharding.link.RequestServer;
import io.troupe.sharding.security.Artery;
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
public final class DirectRequests implements RequestServer.Handler {
  private static final Logger LOG = LoggerFactory.getLogger(DirectRequests.class);

  private static final String ARTERY = "pekko.remote.artery.";

  /** The longest time for which a client's request stays pending. */
  private static final Duration LONGEST_WAIT = Duration.ofMinutes(10);

  /** Creates the handlers that mediate between client connections and the cluster. */
  public interface Guests {
    /**
     * Creates the handler for a connection of an untrusted client.
     *
     * @param tell sends unsolicited session events to the client
     */
    Visit of(Bearer guest, Consumer<SessionNews> tell);

    /**
     * Creates the handler for a connection of a client whose key has no grant, or that needs no
     * key.
     */
    Visit ofTrusted(ActorRef<RelayCommand> gateway, Consumer<SessionNews> tell);
  }

  /** Handles the requests of one client connection. */
  public interface Visit extends Others {
    /** Dispatches or refuses a request. The reply goes to the given actor. */
    void take(RelayCommand command, ActorRef<Object> asker);

    /** Returns the reply as the client may see it. */
    Object shown(RelayCommand command, Object answer);

    /** Called for a message that is not a valid request. */
    void unreadable();
  }

  private final ActorSystem<?> system;
  private final Entities entities;
  private final ActorRef<RelayCommand> gateway;
  private final KryoSerializer serializer;
  private final Guests guests;

  private DirectRequests(
      ActorSystem<?> system, Entities entities, ActorRef<RelayCommand> gateway, Guests guests) {
    this.guests = guests;
    this.system = system;
    this.entities = entities;
    this.gateway = gateway;
    this.serializer = KryoSerializer.of(system);
  }

  /**
   * Serves clients if {@link Artery#allowsLinks}, and returns the port for those of release 0.2.
   */
  public static Optional<RequestServer> serve(
      ActorSystem<?> system,
      NodeId self,
      Entities entities,
      ActorRef<RelayCommand> gateway,
      Guests guests) {
    Config config = system.settings().config();
    if (!Artery.allowsLinks(system)) {
      return Optional.empty();
    }
    DirectRequests requests = new DirectRequests(system, entities, gateway, guests);
    NodePort.of(system).ifPresent(port -> port.serve(requests));
    try {
      return Optional.of(
          RequestServer.open(
              config.getString(ARTERY + "canonical.hostname"),
              Security.of(system),
              self,
              maxBytes(config),
              requests));
    } catch (IOException e) {
      LOG.warn("event=no-direct-requests reason=\"{}\"", e.getMessage());
      return Optional.empty();
    }
  }

  /** Returns the maximum size of a request or reply. */
  public static int maxBytes(Config config) {
    return config.getBytes(ARTERY + "advanced.maximum-frame-size").intValue();
  }

  /** For a trusted client of release 0.2, whose sessions are remote actors. */
  @Override
  public void handle(byte[] request, Duration limit, Consumer<byte[]> answer) {
    AtomicReference<Optional<RelayCommand>> asked = new AtomicReference<>(Optional.empty());
    CompletableFuture<Object> answered;
    try {
      answered =
          Asks.ask(
              gateway,
              replyTo -> {
                RelayCommand command = (RelayCommand) serializer.fromBinary(request, replyTo);
                asked.setPlain(Optional.of(command));
                return command;
              },
              limit,
              system);
    } catch (SerializationException e) {
      // perhaps from a newer client
      LOG.warn("event=request-refused reason=\"{}\"", e.getMessage());
      return;
    }
    var unused = answered.thenAccept(a -> answer(a, asked.getPlain(), answer));
  }

  @Override
  public Optional<RequestServer.Handler> ofGuest(Bearer guest, Consumer<byte[]> tell) {
    return Optional.of(handler(guests.of(guest, news -> tell.accept(serializer.toBinary(news)))));
  }

  @Override
  public RequestServer.Handler ofTrusted(Consumer<byte[]> tell) {
    return handler(guests.ofTrusted(gateway, news -> tell.accept(serializer.toBinary(news))));
  }

  private RequestServer.Handler handler(Visit visit) {
    return (request, limit, answer) -> handle(visit, request, limit, answer);
  }

  private void handle(Visit visit, byte[] request, Duration limit, Consumer<byte[]> answer) {
    CompletableFuture<ActorRef<Object>> asker = new CompletableFuture<>();
    CompletableFuture<Object> answered =
        Asks.ask(
            system.ignoreRef(),
            asker::complete,
            Duration.ofMillis(Math.clamp(limit.toMillis(), 1, LONGEST_WAIT.toMillis())),
            system);
    Optional<RelayCommand> asked = read(visit, request, asker.join());
    var unused =
        answered.thenAccept(
            a -> answer(asked.map(command -> visit.shown(command, a)).orElse(a), asked, answer));
    if (asked.isPresent()) {
      visit.take(asked.get(), asker.join());
    } else {
      visit.unreadable();
      asker.join().tell(Result.failed(Errno.EACCES, "the message is not a valid client request"));
    }
  }

  private Optional<RelayCommand> read(Visit visit, byte[] request, ActorRef<Object> asker) {
    try {
      return serializer.fromBinary(request, asker, visit) instanceof RelayCommand command
          ? Optional.of(command)
          : Optional.empty();
    } catch (SerializationException e) {
      LOG.debug("event=request-unreadable reason=\"{}\"", e.getMessage());
      return Optional.empty();
    }
  }

  private void answer(Object what, Optional<RelayCommand> asked, Consumer<byte[]> to) {
    try {
      to.accept(serializer.toBinary(new DirectAnswer(what, asked.flatMap(this::serves))));
    } catch (SerializationException e) {
      LOG.error("event=answer-not-sent", e);
    }
  }

  private Optional<NodeId> serves(RelayCommand command) {
    return switch (command) {
      case RelayCommand.ToVolume c -> entities.masterOf(c.partition());
      case RelayCommand.ToMember c -> Optional.of(c.node());
      case RelayCommand.ToFile c -> entities.masterOf(c.file().partition());
      case RelayCommand.ToReplica c -> entities.nodeOf(c.osd());
      case RelayCommand.Use c -> entities.masterOf(c.file().partition());
      case RelayCommand.ToDirectory _, RelayCommand.Stay _ -> Optional.empty();
    };
  }
}
