package io.troupe.sharding.compat;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import io.troupe.sharding.link.AcceptedConnectionSet;
import io.troupe.sharding.link.ClientRequestHandler;
import io.troupe.sharding.link.FramedConnection;
import io.troupe.sharding.link.NodeConnectionListener;
import io.troupe.sharding.link.ServerRequestConnection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The separate request port that clients of release 0.2 use. Newer clients connect to the {@link
 * NodeConnectionListener}. Thread-safe.
 */
public final class LegacyRequestServer implements AutoCloseable {
  /**
   * Limited because each client has a thread. Further trusted clients use Artery, and untrusted
   * ones wait.
   */
  private static final int MAX_CLIENTS = 2_048;

  private final AcceptedConnectionSet links;
  private final int port;

  private LegacyRequestServer(AcceptedConnectionSet links, int port) {
    this.links = links;
    this.port = port;
  }

  /**
   * Starts accepting clients.
   *
   * @param host the address to listen on
   * @param self the node id that clients must name
   */
  public static LegacyRequestServer open(
      String host,
      TlsContext tlsContext,
      NodeId self,
      int maxMessageBytes,
      ClientRequestHandler handler)
      throws IOException {
    var links =
        new AcceptedConnectionSet(
            FramedConnection.End.SERVER,
            tlsContext,
            maxMessageBytes,
            MAX_CLIENTS,
            AcceptedConnectionSet.OWN_PORT_GREETING_LIMIT,
            (connection, greeting) -> admit(connection, greeting, self, handler));
    return new LegacyRequestServer(links, links.listen(host));
  }

  private static Consumer<byte[]> admit(
      FramedConnection connection, byte[] greeting, NodeId self, ClientRequestHandler handler)
      throws IOException {
    if (!Arrays.equals(greeting, greeting(self))) {
      throw new IOException("the client expects another node at this address");
    }
    var link = new ServerRequestConnection(connection);
    Optional<CertificateSubject> untrusted = connection.untrustedClient();
    Optional<ClientRequestHandler> found =
        untrusted.isPresent()
            ? handler.forUntrustedClient(untrusted.get(), link::push)
            : Optional.of(handler);
    return link.admit(
        greeting,
        found.orElseThrow(() -> new IOException("this node does not accept untrusted clients")));
  }

  /** A client's first message. It names the node, since another may have taken the port. */
  public static byte[] greeting(NodeId node) {
    return ByteBuffer.allocate(2 * Long.BYTES)
        .putLong(node.uuid().getMostSignificantBits())
        .putLong(node.uuid().getLeastSignificantBits())
        .array();
  }

  public int port() {
    return port;
  }

  @Override
  public void close() {
    links.close();
  }
}
