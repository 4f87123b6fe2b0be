package io.troupe.actors.security;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A process's key: its private key, its certificate chain and the CAs that it trusts.
 *
 * @param chain starts with the process's own certificate
 * @param authorities the trusted CAs; one of them must have issued the peer's certificate
 */
public record TlsCredentials(
    PrivateKey privateKey, List<X509Certificate> chain, List<X509Certificate> authorities) {

  public TlsCredentials {
    chain = List.copyOf(chain);
    authorities = List.copyOf(authorities);
  }

  /** Creates credentials that trust the last certificate of their chain. */
  public TlsCredentials(PrivateKey privateKey, List<X509Certificate> chain) {
    this(privateKey, chain, List.of(chain.getLast()));
  }

  /** Generates a P-256 key pair. */
  public static KeyPair generateKeyPair() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK cannot generate P-256 keys", e);
    }
  }

  public X509Certificate certificate() {
    return chain.getFirst();
  }

  /** Returns the certificate's subject; empty unless a cluster's built-in CA issued it. */
  public Optional<CertificateSubject> subject() {
    return CertificateSubject.of(certificate());
  }

  /** Returns why a certificate is invalid at the given time, worded to follow "the key of …". */
  public static Optional<String> validityError(X509Certificate certificate, Instant now) {
    Instant from = certificate.getNotBefore().toInstant();
    Instant until = certificate.getNotAfter().toInstant();
    if (now.isBefore(from)) {
      return Optional.of("is not valid before " + from + ": is this machine's clock right?");
    }
    return now.isAfter(until) ? Optional.of("has expired at " + until) : Optional.empty();
  }

  /** Returns the subject name, without the private key. */
  @Override
  public String toString() {
    return certificate().getSubjectX500Principal().getName();
  }
}
