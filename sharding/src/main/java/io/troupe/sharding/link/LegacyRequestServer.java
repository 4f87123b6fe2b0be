package io.troupe.sharding.link;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsContext;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * The separate request port that clients of release 0.2 use. Newer clients connect to the {@link
 * NodePortServer}. Thread-safe.
 */
public final class LegacyRequestServer implements AutoCloseable {
  /**
   * Limited because each client has a thread. Further trusted clients use Artery, and untrusted
   * ones wait.
   */
  private static final int MAX_CLIENTS = 2_048;

  /** Executes requests. */
  public interface Handler {
    /**
     * Handles a request on the reader thread.
     *
     * @param limit how long the client waits
     * @param reply to be called at most once, from any thread
     */
    void handle(byte[] request, Duration limit, Consumer<byte[]> reply);

    /**
     * The handler for an untrusted client's connection. By default such clients are refused.
     *
     * @param push pushes an unsolicited message to the client
     */
    default Optional<Handler> forUntrustedClient(CertificateSubject client, Consumer<byte[]> push) {
      return Optional.empty();
    }

    /** The handler for a trusted client's connection to the {@link NodePortServer}. */
    default Handler forTrustedClient(Consumer<byte[]> push) {
      return this;
    }
  }

  private final TcpLinkListener listener;
  private final ExecutorService blocking;
  private final int port;

  private LegacyRequestServer(TcpLinkListener listener, ExecutorService blocking)
      throws IOException {
    this.listener = listener;
    this.blocking = blocking;
    this.port = listener.port();
  }

  /**
   * Starts accepting clients.
   *
   * @param host the address to listen on
   * @param self the node id that clients must name
   */
  public static LegacyRequestServer open(
      String host, TlsContext tlsContext, NodeId self, int maxMessageBytes, Handler handler)
      throws IOException {
    ExecutorService blocking = Executors.newVirtualThreadPerTaskExecutor();
    ServerRequestConnection.Admission admission =
        (greeting, client, push) ->
            Optional.of(handler)
                .filter(all -> Arrays.equals(greeting, greeting(self)))
                .flatMap(
                    all ->
                        client.isEmpty()
                            ? Optional.of(all)
                            : all.forUntrustedClient(client.get(), push))
                .map(found -> new ServerRequestConnection.Admitted(greeting, found));
    return new LegacyRequestServer(
        TcpLinkListener.open(
            host,
            MAX_CLIENTS,
            (channel, ended) ->
                new ServerRequestConnection(
                    channel, tlsContext, maxMessageBytes, admission, ended, blocking)),
        blocking);
  }

  /** A client's first message. It names the node, since another may have taken the port. */
  static byte[] greeting(NodeId node) {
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
    listener.close();
    blocking.shutdown();
  }
}
