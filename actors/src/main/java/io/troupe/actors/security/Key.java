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
 * What a process proves itself with, and whom it believes.
 *
 * @param chain its own certificate first
 * @param authorities of which one has to have issued the certificate of the other side
 */
public record Key(
    PrivateKey secret, List<X509Certificate> chain, List<X509Certificate> authorities) {

  public Key {
    chain = List.copyOf(chain);
    authorities = List.copyOf(authorities);
  }

  /** One that believes the last of its chain. */
  public Key(PrivateKey secret, List<X509Certificate> chain) {
    this(secret, chain, List.of(chain.getLast()));
  }

  /** What a new key is made of. */
  public static KeyPair pair() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK makes no keys of P-256", e);
    }
  }

  public X509Certificate certificate() {
    return chain.getFirst();
  }

  /** Empty for a key that is not of a cluster's own authority. */
  public Optional<Bearer> bearer() {
    return Bearer.of(certificate());
  }

  /** Why a certificate does not count at that time; it goes on from "the key of …". */
  public static Optional<String> whyInvalid(X509Certificate certificate, Instant now) {
    Instant from = certificate.getNotBefore().toInstant();
    Instant until = certificate.getNotAfter().toInstant();
    if (now.isBefore(from)) {
      return Optional.of("is not valid before " + from + ": is this machine's clock right?");
    }
    return now.isAfter(until) ? Optional.of("has expired at " + until) : Optional.empty();
  }

  /** Without the secret. */
  @Override
  public String toString() {
    return certificate().getSubjectX500Principal().getName();
  }
}
