package io.troupe.gateway.relay;

import com.typesafe.config.Config;
import io.troupe.actors.ask.Asks;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Security;
import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.actors.serialization.SerializationException;
import io.troupe.sharding.Entities;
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
 * Requests that come by clients' own connections: the gateway actor passes them on, and the answer
 * goes back the way the request came.
 */
public final class DirectRequests implements RequestServer.Handler {
  private static final Logger LOG = LoggerFactory.getLogger(DirectRequests.class);

  private static final String ARTERY = "pekko.remote.artery.";

  private final ActorSystem<?> system;
  private final Entities entities;
  private final ActorRef<RelayCommand> gateway;
  private final KryoSerializer serializer;

  private DirectRequests(ActorSystem<?> system, Entities entities, ActorRef<RelayCommand> gateway) {
    this.system = system;
    this.entities = entities;
    this.gateway = gateway;
    this.serializer = KryoSerializer.of(system);
  }

  /** Takes clients, where {@link Artery#allowsLinks}; else all go by the cluster's connections. */
  public static Optional<RequestServer> serve(
      ActorSystem<?> system, NodeId self, Entities entities, ActorRef<RelayCommand> gateway) {
    Config config = system.settings().config();
    if (!Artery.allowsLinks(system)) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          RequestServer.open(
              config.getString(ARTERY + "canonical.hostname"),
              Security.of(system),
              self,
              maxBytes(config),
              new DirectRequests(system, entities, gateway)));
    } catch (IOException e) {
      LOG.warn("event=no-direct-requests reason=\"{}\"", e.getMessage());
      return Optional.empty();
    }
  }

  /** Of a message, whichever way it goes. */
  public static int maxBytes(Config config) {
    return config.getBytes(ARTERY + "advanced.maximum-frame-size").intValue();
  }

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
      LOG.warn("event=request-refused reason=\"{}\"", e.getMessage()); // of a newer client, perhaps
      return;
    }
    var unused = answered.thenAccept(a -> answer(a, asked.getPlain(), answer));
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
      case RelayCommand.ToDirectory c -> Optional.empty();
    };
  }
}
