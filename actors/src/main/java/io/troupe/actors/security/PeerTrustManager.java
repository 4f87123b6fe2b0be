package io.troupe.actors.security;

import io.troupe.actors.access.ClientKeyPermissions;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Authenticates the peer of one connection by the JDK's certificate path validation, and gives a
 * readable cause for a refusal. Host names are not verified: the key alone proves membership.
 */
public final class PeerTrustManager extends X509ExtendedTrustManager {
  private static final String[] PROTOCOLS = {"TLSv1.3"};

  /** The first suite is the fastest on processors with AES instructions. */
  private static final String[] SUITES = {
    "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"
  };

  private final UnaryOperator<List<X509Certificate>> authorities;
  private final Predicate<CertificateSubject> isRevoked;
  private volatile boolean authenticated;
  private volatile Optional<CertificateSubject> peerSubject = Optional.empty();
  private volatile Optional<String> refusal = Optional.empty();

  /**
   * The peer's certificate if it comes from a login. The connection ends when it expires, because
   * the keys of users who have left are not revoked.
   */
  private volatile Optional<X509Certificate> loginCertificate = Optional.empty();

  /**
   * Creates a trust manager for one connection.
   *
   * @param authorities returns the trusted CAs for the presented chain
   */
  public PeerTrustManager(
      UnaryOperator<List<X509Certificate>> authorities, Predicate<CertificateSubject> isRevoked) {
    this.authorities = authorities;
    this.isRevoked = isRevoked;
  }

  /**
   * Creates a separate context, so that session resumption cannot skip the certificate check.
   *
   * @param own the key to present to the peer
   */
  public SSLContext context(Optional<TlsCredentials> own) {
    try {
      SSLContext context = SSLContext.getInstance(PROTOCOLS[0]);
      context.init(
          own.stream().map(SingleCertificateKeyManager::new).toArray(KeyManager[]::new),
          new TrustManager[] {this},
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK has no TLS 1.3", e);
    }
  }

  /** Returns the protocols and cipher suites of all connections. */
  public static SSLParameters parameters() {
    return new SSLParameters(SUITES, PROTOCOLS);
  }

  /** Whether the peer has presented a valid certificate. */
  public boolean isAuthenticated() {
    return authenticated;
  }

  /** Returns the peer's subject, if the cluster issued its certificate. */
  public Optional<CertificateSubject> peerSubject() {
    return peerSubject;
  }

  /** Returns the peer's subject, if the peer is an untrusted client. */
  Optional<CertificateSubject> untrustedClient() {
    return peerSubject.filter(b -> b.grant().isPresent());
  }

  /** Returns why the peer was refused, or is no longer accepted. */
  public Optional<String> refusal() {
    Optional<CertificateSubject> known = peerSubject;
    Optional<String> validityError =
        loginCertificate.flatMap(
            presented -> TlsCredentials.validityError(presented, Instant.now()));
    if (known.isPresent() && validityError.isPresent()) {
      return Optional.of("the key of " + known.get() + " " + validityError.get());
    }
    return known.isPresent() && isRevoked.test(known.get())
        ? Optional.of(revokedMessage(known.get()))
        : refusal;
  }

  private static String revokedMessage(CertificateSubject peerSubject) {
    return "the key of " + peerSubject + " was revoked";
  }

  private interface PathCheck {
    void validate(X509TrustManager pkix) throws CertificateException;
  }

  private void check(X509Certificate[] chain, PathCheck path) throws CertificateException {
    Optional<CertificateSubject> presented = CertificateSubject.of(chain[0]);
    String subject = TlsErrorMessages.printable(chain[0].getSubjectX500Principal().getName());
    String keyDescription =
        "the key of " + presented.map(CertificateSubject::toString).orElse(subject);
    Optional<String> invalid = TlsCredentials.validityError(chain[0], Instant.now());
    if (invalid.isPresent()) {
      throw refuse(keyDescription + " " + invalid.get());
    }
    List<X509Certificate> trusted = authorities.apply(List.of(chain));
    try {
      if (trusted.isEmpty()) {
        throw new CertPathBuilderException();
      }
      path.validate(pkix(trusted));
    } catch (GeneralSecurityException | IOException e) {
      boolean isForeign =
          trusted.stream()
              .map(X509Certificate::getSubjectX500Principal)
              .noneMatch(
                  a -> Arrays.stream(chain).anyMatch(c -> c.getIssuerX500Principal().equals(a)));
      throw refuse(
          keyDescription
              + (isForeign ? " belongs to another cluster" : " is invalid: " + e.getMessage()));
    }
    if (presented.filter(isRevoked).isPresent()) {
      throw refuse(revokedMessage(presented.get()));
    }
    if (CertificateSubject.hasUnknownGrant(chain[0].getSubjectX500Principal().getName())) {
      throw refuse(keyDescription + " has restrictions that this release does not support");
    }
    loginCertificate =
        presented
            .flatMap(CertificateSubject::grant)
            .filter(ClientKeyPermissions::isLogin)
            .map(grant -> chain[0]);
    peerSubject = presented;
    authenticated = true;
  }

  private static X509TrustManager pkix(List<X509Certificate> trusted)
      throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (X509Certificate authority : trusted) {
      store.setCertificateEntry("authority-" + store.size(), authority);
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  private CertificateException refuse(String reason) {
    refusal = Optional.of(reason);
    return new CertificateException(reason);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, pkix -> pkix.checkClientTrusted(chain, type));
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    Optional<CertificateSubject> untrustedClient =
        CertificateSubject.of(chain[0]).filter(b -> b.grant().isPresent());
    if (untrustedClient.isPresent()) {
      throw refuse(
          "the server presents the key of " + untrustedClient.get() + ", not that of a node");
    }
    check(chain, pkix -> pkix.checkServerTrusted(chain, type));
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, type);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, type);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
