package io.troupe.sharding.security;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.Security;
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
public record Signpost(NodeId node, int port) {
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
  public static Signpost read(String hostPort, Security security) throws IOException {
    try (Call call = Call.to(hostPort, security.trust(), security.key(), LIMIT)) {
      SSLParameters parameters = call.socket().getSSLParameters();
      parameters.setApplicationProtocols(new String[] {Security.SIGNPOST_PROTOCOL});
      call.socket().setSSLParameters(parameters);
      call.socket().startHandshake();
      if (security.grant().isEmpty() && call.socket().getApplicationProtocol().isEmpty()) {
        throw new IOException(hostPort + " does not report its request port");
      }
      DataInputStream in = new DataInputStream(call.socket().getInputStream());
      return new Signpost(new NodeId(new UUID(in.readLong(), in.readLong())), in.readInt());
    }
  }
}
