package io.troupe.sharding.group;

import com.typesafe.config.Config;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.serialization.SerializationException;
import io.troupe.lsm.group.ReplicationGroupMessage;
import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.sharding.RemoteSystemActorRouter;
import io.troupe.sharding.link.DirectPeerLinkPool;
import io.troupe.sharding.security.ArteryTlsProvider;
import java.io.IOException;
import java.io.NotSerializableException;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends messages to the groups on other nodes. Log messages, which every change waits for, use
 * {@link DirectPeerLinkPool} if available. All others use Artery, so that they do not delay log
 * messages. Thread-safe.
 */
final class GroupMessageTransport implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(GroupMessageTransport.class);

  private static final String ARTERY = "pekko.remote.artery.";

  private final NodeId self;
  private final String host;
  private final RemoteSystemActorRouter<ReplicationGroupHostMessage> routes;
  private final Serializer serializer;
  private final Optional<DirectPeerLinkPool> links;

  /**
   * Opens the transport.
   *
   * @param actor receives the incoming messages
   */
  GroupMessageTransport(
      ActorSystem<?> system,
      NodeId self,
      String name,
      ActorRef<ReplicationGroupHostMessage> actor) {
    Config config = system.settings().config();
    this.self = self;
    this.host = config.getString(ARTERY + "canonical.hostname");
    this.routes = new RemoteSystemActorRouter<>(system, name);
    this.serializer = serializer(system);
    this.links =
        ArteryTlsProvider.allowsLinks(system)
            ? open(
                TlsContext.of(system),
                config.getBytes(ReplicationGroupHost.FRAME_SIZE_KEY).intValue(),
                actor)
            : Optional.empty();
  }

  private static Serializer serializer(ActorSystem<?> system) {
    try {
      return SerializationExtension.get(system.classicSystem())
          .serializerFor(ReplicationGroupHostMessage.Envelope.class);
    } catch (NotSerializableException e) {
      throw new IllegalStateException("no serializer is configured for replication messages", e);
    }
  }

  private Optional<DirectPeerLinkPool> open(
      TlsContext tlsContext, int maxBytes, ActorRef<ReplicationGroupHostMessage> actor) {
    try {
      return Optional.of(
          DirectPeerLinkPool.open(
              host,
              tlsContext,
              maxBytes,
              bytes -> deliver(bytes, actor),
              System::nanoTime,
              (node, reconnect) ->
                  routes.send(node, new ReplicationGroupHostMessage.AskLink(self, reconnect))));
    } catch (IOException e) {
      LOG.warn("host={} event=no-links reason=\"{}\"", host, e.getMessage());
      return Optional.empty();
    }
  }

  private void deliver(byte[] bytes, ActorRef<ReplicationGroupHostMessage> actor) {
    try {
      actor.tell((ReplicationGroupHostMessage) serializer.fromBinary(bytes));
    } catch (SerializationException e) {
      LOG.warn("event=message-refused reason=\"{}\"", e.getMessage()); // perhaps from a newer node
    }
  }

  /** Sends a message, or drops it if the node is not a cluster member. */
  void send(NodeId to, ReplicationGroupHostMessage message) {
    routes.send(to, message);
  }

  /** Like {@link #send}, but uses a direct link for log messages. */
  void sendEnvelope(NodeId to, ReplicationGroupHostMessage.Envelope envelope) {
    routes
        .to(to)
        .ifPresent(
            route -> {
              boolean sent =
                  links.isPresent()
                      && envelope.message()
                          instanceof ReplicationGroupMessage.OfLog(LogReplicationMessage message)
                      && kind(message) != Kind.ASIDE
                      && links
                          .get()
                          .send(
                              to,
                              kind(message) == Kind.QUESTION,
                              () -> serializer.toBinary(envelope));
              if (!sent) {
                route.tell(envelope);
              }
            });
  }

  /** How a link treats a message. */
  private enum Kind {
    /** A request. A link whose requests get no replies is dropped. */
    QUESTION,
    ANSWER,
    /** A rare message that may get no reply, and so uses Artery. */
    ASIDE
  }

  private static Kind kind(LogReplicationMessage message) {
    return switch (message) {
      case LogReplicationMessage.Append a -> Kind.QUESTION;
      case LogReplicationMessage.Prepare p -> Kind.QUESTION;
      case LogReplicationMessage.Fetch f -> Kind.QUESTION;
      case LogReplicationMessage.Appended a -> Kind.ANSWER;
      case LogReplicationMessage.Promised p -> Kind.ANSWER;
      case LogReplicationMessage.Refused r -> Kind.ANSWER;
      case LogReplicationMessage.Fetched f -> Kind.ANSWER;
      case LogReplicationMessage.Mismatch m -> Kind.ANSWER;
      case LogReplicationMessage.AskMaster a -> Kind.ASIDE;
      case LogReplicationMessage.NoMaster n -> Kind.ASIDE;
      case LogReplicationMessage.Needed n -> Kind.ASIDE;
    };
  }

  /** Sends to all members of the cluster. */
  void sendAll(ReplicationGroupHostMessage message) {
    routes.sendAll(message);
  }

  void onReceived(ReplicationGroupHostMessage.Envelope envelope) {
    if (links.isPresent()
        && envelope.message()
            instanceof ReplicationGroupMessage.OfLog(LogReplicationMessage message)
        && kind(message) == Kind.ANSWER) {
      links.get().onReply(ReplicationGroupSpec.node(envelope.from()));
    }
  }

  /** Handles another node's request for a link to this one. */
  void onLinkRequest(ReplicationGroupHostMessage.AskLink command) {
    links.ifPresent(
        all -> {
          if (command.reconnect()) {
            all.drop(command.from());
          }
          all.invitation()
              .ifPresent(
                  i ->
                      routes.send(
                          command.from(), new ReplicationGroupHostMessage.Invites(self, host, i)));
        });
  }

  void onInvitation(ReplicationGroupHostMessage.Invites command) {
    links.ifPresent(all -> all.onInvitation(command.by(), command.host(), command.to()));
  }

  @Override
  public void close() {
    links.ifPresent(DirectPeerLinkPool::close);
  }
}
