package io.troupe.sharding.security;

import io.troupe.actors.directory.ClusterView;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.PeerTrustManager;
import io.troupe.actors.security.TlsContext;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.actors.security.TlsErrorMessages;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.security.KeyPair;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLException;

/** A blocking client for the certificate authority on DIR nodes. */
public final class CertificateAuthorityClient {
  private static final Duration LIMIT = Duration.ofSeconds(15);
  private static final int MAX_FIELDS = 1 << 20;

  private CertificateAuthorityClient() {}

  /**
   * Sends a request.
   *
   * @return the reply's fields after its status
   * @throws IOException with a one-line reason if the request fails or is refused
   */
  public static List<String> request(
      String caAddress, PeerTrustManager trust, Optional<TlsCredentials> own, String... fields)
      throws IOException {
    List<String> answer;
    try (BlockingTlsConnection blockingTlsConnection =
        BlockingTlsConnection.connect(caAddress, trust, own, LIMIT)) {
      blockingTlsConnection.socket().startHandshake();
      if (trust.peerSubject().filter(CertificateSubject::isCertificateAuthority).isEmpty()) {
        throw new IOException("the peer is not a node with role dir");
      }
      CaMessageCodec.write(List.of(fields), blockingTlsConnection.socket().getOutputStream());
      answer = CaMessageCodec.read(blockingTlsConnection.socket().getInputStream(), MAX_FIELDS);
    } catch (IOException e) {
      throw new IOException(
          "no reply from the certificate authority at %s: %s"
              .formatted(caAddress, trust.refusal().orElseGet(() -> describe(e))),
          e);
    }
    if (!answer.getFirst().equals(CaMessageCodec.YES)) {
      throw new IOException(answer.getLast());
    }
    return answer.subList(1, answer.size());
  }

  private static String describe(IOException e) {
    return switch (e) {
      case ConnectException c -> "connection refused; its node has stopped or restarted";
      case EOFException f -> "the peer closed the connection";
      case SSLException s -> TlsErrorMessages.of(s).orElse(String.valueOf(s.getMessage()));
      default -> String.valueOf(e.getMessage());
    };
  }

  /** Renews the key at any online certificate authority; empty if none is known. */
  public static Optional<TlsCredentials> renew(ClusterView view, TlsContext tlsContext)
      throws IOException {
    List<String> caAddresses =
        view.services().stream()
            .filter(s -> s.online() && s.record().officePort() != 0)
            .map(s -> s.record().host() + ":" + s.record().officePort())
            .toList();
    for (String caAddress : caAddresses) {
      KeyPair pair = TlsCredentials.generateKeyPair();
      try {
        List<String> reply =
            request(
                caAddress,
                tlsContext.newTrustManager(),
                tlsContext.key(),
                CaMessageCodec.RENEW,
                CaMessageCodec.encodePublicKey(pair.getPublic()));
        return Optional.of(CaMessageCodec.key(pair, reply.getFirst()));
      } catch (IOException e) {
        if (caAddress.equals(caAddresses.getLast())) {
          throw e;
        }
      }
    }
    return Optional.empty();
  }
}
