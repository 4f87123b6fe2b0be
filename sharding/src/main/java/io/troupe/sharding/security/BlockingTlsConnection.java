package io.troupe.sharding.security;

import io.troupe.actors.security.PeerTrustManager;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.sharding.NodeAddresses;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import javax.net.ssl.SSLSocket;
import org.agrona.CloseHelper;

/** An outgoing, blocking TLS connection. */
public final class BlockingTlsConnection implements AutoCloseable {
  private final SSLSocket socket;

  private BlockingTlsConnection(SSLSocket socket) {
    this.socket = socket;
  }

  /**
   * Connects without starting the handshake.
   *
   * @param limit the timeout for connecting and for each read
   */
  public static BlockingTlsConnection connect(
      String hostPort, PeerTrustManager trust, Optional<TlsCredentials> own, Duration limit)
      throws IOException {
    SSLSocket socket = (SSLSocket) trust.context(own).getSocketFactory().createSocket();
    try {
      socket.setSSLParameters(PeerTrustManager.parameters());
      socket.setSoTimeout((int) limit.toMillis());
      socket.setTcpNoDelay(true);
      socket.connect(NodeAddresses.socket(hostPort), (int) limit.toMillis());
      return new BlockingTlsConnection(socket);
    } catch (IOException | RuntimeException e) {
      socket.close();
      throw e;
    }
  }

  public SSLSocket socket() {
    return socket;
  }

  @Override
  public void close() {
    CloseHelper.quietClose(socket);
  }
}
