package io.troupe.gateway.compat;

import io.troupe.actors.security.TlsContext;
import io.troupe.gateway.relay.SessionEventEnvelope;
import io.troupe.gateway.rpc.ClientConnectionDependencies;
import io.troupe.gateway.rpc.ClientToNodeConnection;
import io.troupe.gateway.rpc.DirectNodeConnector;
import io.troupe.gateway.rpc.NodeDialer;
import io.troupe.sharding.NodeAddresses;
import io.troupe.sharding.compat.LegacyRequestServer;
import io.troupe.sharding.compat.PortDiscoveryReply;
import io.troupe.sharding.link.ClientRequestConnection;
import io.troupe.sharding.link.NodeHandshakeInfo;
import io.troupe.sharding.security.ArteryTlsProvider;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;

/**
 * Connects to a node's port, and falls back to the older protocols if the node runs release 0.2.
 */
public final class LegacyFallbackNodeDialer implements NodeDialer {
  private final ClientConnectionDependencies context;
  private final DirectNodeConnector direct;
  private final ExecutorService blocking;
  private final LegacyArteryAdapter artery;

  public LegacyFallbackNodeDialer(
      ClientConnectionDependencies context, Consumer<SessionEventEnvelope> eventSink) {
    this.context = context;
    this.blocking = context.newBlockingExecutor();
    this.direct = new DirectNodeConnector(context, eventSink, blocking);
    this.artery = new LegacyArteryAdapter(context, eventSink);
  }

  @Override
  public CompletableFuture<ClientToNodeConnection> dial(String address) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return connect(address);
          } catch (IOException e) {
            throw new CompletionException(e);
          }
        },
        blocking);
  }

  private ClientToNodeConnection connect(String address) throws IOException {
    InetSocketAddress socket = NodeAddresses.socket(address);
    TlsContext tlsContext = context.security();
    // A dying node hangs up like an old one, but it refuses the second connection.
    for (int i = 0; i < 2 && ArteryTlsProvider.allowsLinks(context.config(), tlsContext); i++) {
      Optional<ClientToNodeConnection> opened = direct.connect(socket);
      if (opened.isPresent()) {
        return opened.get();
      }
    }
    if (tlsContext.grant().isEmpty()) {
      return artery.connect(address);
    }
    PortDiscoveryReply gate = PortDiscoveryReply.read(address, tlsContext);
    return direct.adopt(
        new NodeHandshakeInfo(gate.node(), Optional.empty(), true, ""),
        ClientRequestConnection.connect(
            new InetSocketAddress(socket.getAddress(), gate.port()),
            tlsContext,
            LegacyRequestServer.greeting(gate.node()),
            context.maxMessageBytes(),
            blocking));
  }

  @Override
  public List<String> updateSessions(List<String> sessions, List<String> ended) {
    return artery.updateSessions(sessions, ended);
  }

  @Override
  public void tick() {
    artery.tick();
  }

  @Override
  public void close() {
    blocking.shutdown();
    artery.close();
  }
}
