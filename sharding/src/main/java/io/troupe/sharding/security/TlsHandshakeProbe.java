package io.troupe.sharding.security;

import io.troupe.actors.security.PeerTrustManager;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsErrorMessages;
import io.troupe.sharding.NodeAddresses;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.agrona.CloseHelper;

/**
 * Diagnoses whether a node is unresponsive because of a key or TLS problem. Blocks for a few
 * seconds.
 */
public final class TlsHandshakeProbe {
  private static final Duration LIMIT = Duration.ofSeconds(2);

  private TlsHandshakeProbe() {}

  /** The result of probing an address. */
  public sealed interface Outcome {
    /**
     * No node responds, at least not yet.
     *
     * @param why the reason, for the user
     * @param listens whether the port is open nevertheless
     */
    record NoResponse(String why, boolean listens) implements Outcome {}

    /** The peer does not use TLS. */
    record Plaintext() implements Outcome {}

    /**
     * The peer uses TLS.
     *
     * @param certificates its unverified certificates; empty if they have expired
     */
    record Secured(List<X509Certificate> certificates) implements Outcome {
      /** Whether the peer claims to belong to the key's cluster. */
      public boolean claimsClusterOf(TlsCredentials tlsCredentials) {
        return !certificates.isEmpty()
            && tlsCredentials.authorities().stream()
                .map(X509Certificate::getSubjectX500Principal)
                .anyMatch(certificates.getLast().getIssuerX500Principal()::equals);
      }
    }
  }

  /**
   * Probes an address. Disconnects on receiving a certificate, so that the peer logs no refusal.
   */
  public static Outcome inspect(String hostPort) {
    Socket plain = new Socket();
    List<X509Certificate> certificates = new ArrayList<>();
    PeerTrustManager trust =
        new PeerTrustManager(
            chain -> {
              certificates.addAll(chain);
              CloseHelper.quietClose(plain);
              return List.of();
            },
            certificateSubject -> false);
    try (plain) {
      plain.connect(NodeAddresses.socket(hostPort), (int) LIMIT.toMillis());
      plain.setSoTimeout((int) LIMIT.toMillis());
      SSLSocketFactory sockets = trust.context(Optional.empty()).getSocketFactory();
      try (SSLSocket tls = (SSLSocket) sockets.createSocket(plain, null, plain.getPort(), true)) {
        tls.setSSLParameters(PeerTrustManager.parameters());
        tls.startHandshake();
      }
      throw new IllegalStateException(
          "internal error: the TLS probe trusted " + hostPort + " without a certificate authority");
    } catch (IOException e) {
      if (trust.refusal().isPresent()) {
        return new Outcome.Secured(List.copyOf(certificates));
      }
      boolean connected = plain.isConnected();
      return switch (e) {
        case UnknownHostException u ->
            new Outcome.NoResponse("the host name cannot be resolved", false);
        case ConnectException c -> new Outcome.NoResponse("no process listens there", false);
        case SocketTimeoutException t when connected ->
            new Outcome.NoResponse("is not a Troupe node, or hangs", true);
        default ->
            connected
                ? new Outcome.Plaintext()
                : new Outcome.NoResponse("cannot be reached", false);
      };
    }
  }

  /** Connects to a secured node without a key, so that the refusal also appears in its log. */
  public static void connectWithoutKey(String hostPort) {
    PeerTrustManager any = new PeerTrustManager(chain -> chain, certificateSubject -> false);
    try (BlockingTlsConnection blockingTlsConnection =
        BlockingTlsConnection.connect(hostPort, any, Optional.empty(), LIMIT)) {
      blockingTlsConnection.socket().startHandshake();
      var unused = blockingTlsConnection.socket().getInputStream().read();
    } catch (IOException refused) {
      // The refusal is expected.
    }
  }

  /**
   * Explains a key or TLS problem with a node; empty if there is none.
   *
   * @param noKeyHint the advice for a client without a key
   */
  public static Optional<String> diagnose(
      String hostPort, TlsContext tlsContext, String noKeyHint) {
    if (tlsContext.key().isEmpty()) {
      return inspect(hostPort) instanceof Outcome.Secured
          ? Optional.of(hostPort + " refuses connections without a key; " + noKeyHint)
          : Optional.empty();
    }
    PeerTrustManager trust = tlsContext.newTrustManager();
    try (BlockingTlsConnection blockingTlsConnection =
        BlockingTlsConnection.connect(hostPort, trust, tlsContext.key(), LIMIT)) {
      blockingTlsConnection.socket().startHandshake();
      // The peer rejects a key only after the handshake, and sends nothing if it accepts it.
      return blockingTlsConnection.socket().getInputStream().read() < 0
          ? Optional.of("at " + hostPort + " " + TlsErrorMessages.KEY_REJECTED)
          : Optional.empty();
    } catch (SocketTimeoutException e) {
      return Optional.empty();
    } catch (IOException e) {
      if (trust.refusal().isPresent()) {
        return Optional.of(hostPort + " is not trusted: " + trust.refusal().get());
      }
      if (trust.isAuthenticated()) {
        return Optional.of("at " + hostPort + " " + TlsErrorMessages.KEY_REJECTED);
      }
      return tlsContext.mode().connectsWithTls()
              && !(e instanceof ConnectException)
              && !(e instanceof NoRouteToHostException)
              && !(e instanceof UnknownHostException)
          ? Optional.of(
              hostPort
                  + " has not answered with TLS, and this process has the key of "
                  + tlsContext.key().orElseThrow()
                  + ": does the node belong to that cluster?")
          : Optional.empty();
    }
  }
}
