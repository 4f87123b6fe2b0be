package io.troupe.sharding.link;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.agrona.CloseHelper;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's {@code --port}: accepts the links of all clients, and passes other connections on to
 * Artery. It opens before the node has joined its cluster, so that clients can learn what the node
 * is waiting for. The node's ActorSystem has it among its setups. Thread-safe.
 */
public final class NodeConnectionListener extends Setup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(NodeConnectionListener.class);
  private static final String ARTERY = "pekko.remote.artery.";

  /** One per MiB of heap: each link has a thread and about 200 KiB of buffers. */
  private static final int MAX_LINKS =
      Math.clamp(Runtime.getRuntime().maxMemory() >> 20, 4_096, 16_384);

  private final NodeId self;
  private final AcceptedConnectionSet links;
  private final PortMultiplexer port;
  private volatile Optional<ClientRequestHandler> handler = Optional.empty();
  private volatile Supplier<Optional<UUID>> cluster = Optional::empty;
  private volatile Supplier<String> waitsFor = () -> "";
  private volatile LongPredicate isEvicted = process -> false;
  private volatile Consumer<CrashNotice> crashListener = notice -> {};

  private NodeConnectionListener(
      InetSocketAddress address, TlsContext tlsContext, NodeId self, int maxMessageBytes)
      throws IOException {
    this.self = self;
    this.links =
        new AcceptedConnectionSet(
            FramedConnection.End.SERVER,
            tlsContext,
            maxMessageBytes,
            MAX_LINKS,
            ClientRequestConnection.HANDSHAKE_LIMIT,
            (connection, greeting) -> admit(connection, greeting));
    this.port =
        new PortMultiplexer(
            address,
            channel -> Thread.startVirtualThread(() -> accept(channel)),
            notice -> crashListener.accept(notice));
  }

  /** Binds the address that Artery would bind with this configuration. */
  public static NodeConnectionListener bind(Config config, TlsContext tlsContext, NodeId self) {
    String host = bindSetting(config, "hostname");
    int port = Integer.parseInt(bindSetting(config, "port"));
    int maxBytes = config.getBytes(ARTERY + "advanced.maximum-frame-size").intValue();
    try {
      return new NodeConnectionListener(
          new InetSocketAddress(host, port), tlsContext, self, maxBytes);
    } catch (IOException e) {
      throw new IllegalStateException(
          "cannot listen on %s:%d: %s; choose another --host or --port"
              .formatted(host, port, e.getMessage()),
          e);
    }
  }

  private static String bindSetting(Config config, String name) {
    String own = config.getString(ARTERY + "bind." + name);
    return own.isEmpty() ? config.getString(ARTERY + "canonical." + name) : own;
  }

  /** Empty if Pekko's settings select a transport that allows no links. */
  public static Optional<NodeConnectionListener> of(ActorSystem<?> system) {
    return system.classicSystem().settings().setup().get(NodeConnectionListener.class);
  }

  /** Moves Artery to a loopback port, while it keeps this port in its public address. */
  public Config configure(Config config) {
    int canonical = config.getInt(ARTERY + "canonical.port");
    return ConfigFactory.parseMap(
            Map.of(
                ARTERY + "canonical.port",
                canonical == 0 ? port.port() : canonical,
                ARTERY + "bind.hostname",
                InetAddress.getLoopbackAddress().getHostAddress(),
                ARTERY + "bind.port",
                0))
        .withFallback(config);
  }

  /** Accepts connections until the system, created with {@link #configure}, terminates. */
  public void start(ActorSystem<?> system) {
    // Pekko's public API reports only the canonical port.
    var provider =
        (RemoteActorRefProvider) ((ExtendedActorSystem) system.classicSystem()).provider();
    var artery = (ArteryTransport) provider.transport();
    port.start(artery.bindAddress().address().getPort().orElseThrow());
    system.classicSystem().registerOnTermination((Runnable) this::close);
  }

  /** Sets the sources of the node's {@link NodeHandshakeInfo}. */
  public void setHandshakeSources(Supplier<Optional<UUID>> clusterId, Supplier<String> waitingFor) {
    cluster = clusterId;
    waitsFor = waitingFor;
  }

  /** Sets the source of the answers to an {@link EvictionQuery}. */
  public void answerEvictionQueries(LongPredicate isProcessEvicted) {
    isEvicted = isProcessEvicted;
  }

  /** Sets the receiver of other nodes' crash notices, which must not block. */
  public void onCrashNotice(Consumer<CrashNotice> listener) {
    crashListener = listener;
  }

  /** Serves the clients that connect from now on. */
  public void serve(ClientRequestHandler requests) {
    handler = Optional.of(requests);
  }

  /** Ends all links, so that clients turn to other nodes. Artery stays reachable. */
  public void stopServing() {
    links.close();
  }

  private void accept(SocketChannel channel) {
    try {
      links.accept(channel);
    } catch (IOException | RuntimeException e) {
      CloseHelper.quietClose(channel);
      LOG.warn("event=link-refused reason=\"{}\"", e.getMessage(), e);
    }
  }

  private Consumer<byte[]> admit(FramedConnection connection, byte[] greeting) {
    var link = new ServerRequestConnection(connection);
    Optional<CertificateSubject> untrustedClient = connection.untrustedClient();
    Optional<ClientRequestHandler> found =
        handler.flatMap(
            all ->
                untrustedClient.isPresent()
                    ? all.forUntrustedClient(untrustedClient.get(), link::push)
                    : Optional.of(all.forTrustedClient(link::push)));
    NodeHandshakeInfo nodeHandshakeInfo =
        new NodeHandshakeInfo(self, cluster.get(), found.isPresent(), waitsFor.get());
    return link.admit(
        EvictionQuery.reply(greeting, nodeHandshakeInfo, isEvicted),
        found.orElse((request, limit, reply) -> {}));
  }

  @Override
  public void close() {
    port.close();
    links.close();
  }
}
