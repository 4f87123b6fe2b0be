package io.troupe.actors.security;

import io.troupe.actors.access.Grant;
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
 * Whether the other side of one connection is let in: by the JDK's rules for paths of certificates,
 * with a cause that people can read. Names of hosts do not count: a key is what makes a member.
 */
public final class Trust extends X509ExtendedTrustManager {
  private static final String[] PROTOCOLS = {"TLSv1.3"};

  /** The first is the fastest, where processors have AES. */
  private static final String[] SUITES = {
    "TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"
  };

  private final UnaryOperator<List<X509Certificate>> authorities;
  private final Predicate<Bearer> isWithdrawn;
  private volatile boolean admitted;
  private volatile Optional<Bearer> bearer = Optional.empty();
  private volatile Optional<String> refusal = Optional.empty();

  /** Shown by who has logged in. Its connections end with it: nobody withdraws who has left. */
  private volatile Optional<X509Certificate> login = Optional.empty();

  /**
   * For one connection.
   *
   * @param authorities that are believed, given the chain that is shown
   */
  public Trust(UnaryOperator<List<X509Certificate>> authorities, Predicate<Bearer> isWithdrawn) {
    this.authorities = authorities;
    this.isWithdrawn = isWithdrawn;
  }

  /**
   * A context of its own, so that no session is resumed without a look at the certificate.
   *
   * @param own shown to the other side
   */
  public SSLContext context(Optional<Key> own) {
    try {
      SSLContext context = SSLContext.getInstance(PROTOCOLS[0]);
      context.init(
          own.stream().map(OwnKey::new).toArray(KeyManager[]::new),
          new TrustManager[] {this},
          null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK has no TLS 1.3", e);
    }
  }

  /** What all connections are made with. */
  public static SSLParameters parameters() {
    return new SSLParameters(SUITES, PROTOCOLS);
  }

  /** Whether the other side has shown a certificate that counts. */
  public boolean hasAdmitted() {
    return admitted;
  }

  /** Whose that is, where the cluster has issued it. */
  public Optional<Bearer> bearer() {
    return bearer;
  }

  /** The same, where that has a grant. */
  Optional<Bearer> guest() {
    return bearer.filter(b -> b.grant().isPresent());
  }

  /** Why the other side is not let in, or not any more. */
  public Optional<String> refusal() {
    Optional<Bearer> known = bearer;
    Optional<String> over = login.flatMap(shown -> Key.whyInvalid(shown, Instant.now()));
    if (known.isPresent() && over.isPresent()) {
      return Optional.of("the key of " + known.get() + " " + over.get());
    }
    return known.isPresent() && isWithdrawn.test(known.get())
        ? Optional.of(withdrawn(known.get()))
        : refusal;
  }

  private static String withdrawn(Bearer bearer) {
    return "the key of " + bearer + " was withdrawn";
  }

  private interface PathCheck {
    void by(X509TrustManager rules) throws CertificateException;
  }

  private void check(X509Certificate[] chain, PathCheck path) throws CertificateException {
    Optional<Bearer> shown = Bearer.of(chain[0]);
    String subject = Causes.printable(chain[0].getSubjectX500Principal().getName());
    String whose = "the key of " + shown.map(Bearer::toString).orElse(subject);
    Optional<String> invalid = Key.whyInvalid(chain[0], Instant.now());
    if (invalid.isPresent()) {
      throw refuse(whose + " " + invalid.get());
    }
    List<X509Certificate> believed = authorities.apply(List.of(chain));
    try {
      if (believed.isEmpty()) {
        throw new CertPathBuilderException();
      }
      path.by(rules(believed));
    } catch (GeneralSecurityException | IOException e) {
      boolean isForeign =
          believed.stream()
              .map(X509Certificate::getSubjectX500Principal)
              .noneMatch(
                  a -> Arrays.stream(chain).anyMatch(c -> c.getIssuerX500Principal().equals(a)));
      throw refuse(
          whose + (isForeign ? " is of another cluster" : " does not count: " + e.getMessage()));
    }
    if (shown.filter(isWithdrawn).isPresent()) {
      throw refuse(withdrawn(shown.get()));
    }
    if (Bearer.isUnreadable(chain[0].getSubjectX500Principal().getName())) {
      throw refuse(whose + " has rights that this version does not know");
    }
    login = shown.flatMap(Bearer::grant).filter(Grant::isLogin).map(grant -> chain[0]);
    bearer = shown;
    admitted = true;
  }

  private static X509TrustManager rules(List<X509Certificate> believed)
      throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    for (X509Certificate authority : believed) {
      store.setCertificateEntry("authority-" + store.size(), authority);
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return (X509TrustManager) factory.getTrustManagers()[0];
  }

  private CertificateException refuse(String why) {
    refusal = Optional.of(why);
    return new CertificateException(why);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    check(chain, rules -> rules.checkClientTrusted(chain, type));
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
    Optional<Bearer> guest = Bearer.of(chain[0]).filter(b -> b.grant().isPresent());
    if (guest.isPresent()) {
      throw refuse("who answers has the key of " + guest.get() + ", and is no node");
    }
    check(chain, rules -> rules.checkServerTrusted(chain, type));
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
