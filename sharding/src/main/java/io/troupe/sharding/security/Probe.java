package io.troupe.sharding.security;

import io.troupe.actors.security.Causes;
import io.troupe.actors.security.Key;
import io.troupe.actors.security.Security;
import io.troupe.actors.security.Trust;
import io.troupe.sharding.ClusterNode;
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
public final class Probe {
  private static final Duration LIMIT = Duration.ofSeconds(2);

  private Probe() {}

  /** The result of probing an address. */
  public sealed interface Seen {
    /**
     * No node responds, at least not yet.
     *
     * @param why the reason, for the user
     * @param listens whether the port is open nevertheless
     */
    record Nobody(String why, boolean listens) implements Seen {}

    /** The peer does not use TLS. */
    record Open() implements Seen {}

    /**
     * The peer uses TLS.
     *
     * @param shown its unverified certificates; empty if they have expired
     */
    record Closed(List<X509Certificate> shown) implements Seen {
      /** Whether the peer claims to belong to the key's cluster. */
      public boolean isOf(Key key) {
        return !shown.isEmpty()
            && key.authorities().stream()
                .map(X509Certificate::getSubjectX500Principal)
                .anyMatch(shown.getLast().getIssuerX500Principal()::equals);
      }
    }
  }

  /**
   * Probes an address. Disconnects on receiving a certificate, so that the peer logs no refusal.
   */
  public static Seen look(String hostPort) {
    Socket plain = new Socket();
    List<X509Certificate> shown = new ArrayList<>();
    Trust trust =
        new Trust(
            chain -> {
              shown.addAll(chain);
              CloseHelper.quietClose(plain);
              return List.of();
            },
            bearer -> false);
    try (plain) {
      plain.connect(ClusterNode.socket(hostPort), (int) LIMIT.toMillis());
      plain.setSoTimeout((int) LIMIT.toMillis());
      SSLSocketFactory sockets = trust.context(Optional.empty()).getSocketFactory();
      try (SSLSocket tls = (SSLSocket) sockets.createSocket(plain, null, plain.getPort(), true)) {
        tls.setSSLParameters(Trust.parameters());
        tls.startHandshake();
      }
      throw new IllegalStateException(hostPort + " was trusted without a certificate authority");
    } catch (IOException e) {
      if (trust.refusal().isPresent()) {
        return new Seen.Closed(List.copyOf(shown));
      }
      boolean isThere = plain.isConnected();
      return switch (e) {
        case UnknownHostException u -> new Seen.Nobody("the name has no address", false);
        case ConnectException c -> new Seen.Nobody("no process listens there", false);
        case SocketTimeoutException t when isThere ->
            new Seen.Nobody("is not a Troupe node, or hangs", true);
        default -> isThere ? new Seen.Open() : new Seen.Nobody("cannot be reached", false);
      };
    }
  }

  /** Connects to a secured node without a key, so that the refusal also appears in its log. */
  public static void callWithoutKey(String hostPort) {
    Trust any = new Trust(chain -> chain, bearer -> false);
    try (Call call = Call.to(hostPort, any, Optional.empty(), LIMIT)) {
      call.socket().startHandshake();
      var unused = call.socket().getInputStream().read();
    } catch (IOException refused) {
      // The refusal is expected.
    }
  }

  /**
   * Explains a key or TLS problem with a node; empty if there is none.
   *
   * @param withoutKey the advice for a client without a key
   */
  public static Optional<String> whyRefused(String hostPort, Security security, String withoutKey) {
    if (security.key().isEmpty()) {
      return look(hostPort) instanceof Seen.Closed
          ? Optional.of(hostPort + " refuses connections without a key; " + withoutKey)
          : Optional.empty();
    }
    Trust trust = security.trust();
    try (Call call = Call.to(hostPort, trust, security.key(), LIMIT)) {
      call.socket().startHandshake();
      // The peer rejects a key only after the handshake, and sends nothing if it accepts it.
      return call.socket().getInputStream().read() < 0
          ? Optional.of("at " + hostPort + " " + Causes.NOT_TAKEN)
          : Optional.empty();
    } catch (SocketTimeoutException e) {
      return Optional.empty();
    } catch (IOException e) {
      if (trust.refusal().isPresent()) {
        return Optional.of(hostPort + " is not trusted: " + trust.refusal().get());
      }
      if (trust.hasAdmitted()) {
        return Optional.of("at " + hostPort + " " + Causes.NOT_TAKEN);
      }
      return security.mode().speaksTls()
              && !(e instanceof ConnectException)
              && !(e instanceof NoRouteToHostException)
              && !(e instanceof UnknownHostException)
          ? Optional.of(
              hostPort
                  + " has not answered with TLS, and this process has the key of "
                  + security.key().orElseThrow()
                  + ": does the node belong to that cluster?")
          : Optional.empty();
    }
  }
}
