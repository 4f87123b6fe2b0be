package io.troupe.gateway.rpc;

import io.troupe.actors.serialization.KryoSerializer;
import io.troupe.gateway.relay.SessionEventEnvelope;
import io.troupe.sharding.link.ClientRequestConnection;
import io.troupe.sharding.link.NodeHandshakeInfo;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Opens a client's TCP connections to nodes. Thread-safe.
 *
 * @param blocking runs tasks that may wait for a socket
 */
public record DirectNodeConnector(
    ClientConnectionDependencies context,
    Consumer<SessionEventEnvelope> eventSink,
    Executor blocking) {
  /** Blocks until the node answers; empty if it does not accept the current client protocol. */
  public Optional<ClientToNodeConnection> connect(InetSocketAddress socket) throws IOException {
    return ClientRequestConnection.open(
            socket, context.security(), context.maxMessageBytes(), blocking)
        .map(opened -> adopt(opened.peer(), opened.link()));
  }

  /** Starts to receive the session events of an open connection. */
  public ClientToNodeConnection adopt(NodeHandshakeInfo peer, ClientRequestConnection link) {
    KryoSerializer serializer = context.serializer();
    link.listen(bytes -> eventSink.accept((SessionEventEnvelope) serializer.fromBinary(bytes)));
    return new ClientToNodeConnection.Direct(peer, link);
  }
}
