package io.troupe.sharding.compat;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.TlsContext;
import io.troupe.sharding.security.BlockingTlsConnection;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.UUID;
import javax.net.ssl.SSLParameters;

/**
 * A node's id and request port, which it sends on its cluster port. An untrusted client needs them
 * if it or the node runs release 0.2. Trusted clients get them on request.
 *
 * <pre>
 *   0 node uuid | 16 port i32
 * </pre>
 */
public record PortDiscoveryReply(NodeId node, int port) {
  private static final int BYTES = 20;
  private static final Duration LIMIT = Duration.ofSeconds(5);

  public byte[] encode() {
    return ByteBuffer.allocate(BYTES)
        .putLong(node.uuid().getMostSignificantBits())
        .putLong(node.uuid().getLeastSignificantBits())
        .putInt(port)
        .array();
  }

  /**
   * Reads the reply of the node at {@code host:port}. Blocks for up to a few seconds.
   *
   * @throws IOException also if this client is trusted and the node sends no reply, because it is
   *     still starting or runs release 0.2
   */
  public static PortDiscoveryReply read(String hostPort, TlsContext tlsContext) throws IOException {
    try (BlockingTlsConnection blockingTlsConnection =
        BlockingTlsConnection.connect(
            hostPort, tlsContext.newTrustManager(), tlsContext.key(), LIMIT)) {
      SSLParameters parameters = blockingTlsConnection.socket().getSSLParameters();
      parameters.setApplicationProtocols(new String[] {TlsContext.DISCOVERY_PROTOCOL});
      blockingTlsConnection.socket().setSSLParameters(parameters);
      blockingTlsConnection.socket().startHandshake();
      if (tlsContext.grant().isEmpty()
          && blockingTlsConnection.socket().getApplicationProtocol().isEmpty()) {
        throw new IOException(hostPort + " does not report its port for client requests");
      }
      DataInputStream in = new DataInputStream(blockingTlsConnection.socket().getInputStream());
      return new PortDiscoveryReply(
          new NodeId(new UUID(in.readLong(), in.readLong())), in.readInt());
    }
  }
}
