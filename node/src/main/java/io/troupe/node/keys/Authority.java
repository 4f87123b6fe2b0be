package io.troupe.node.keys;

import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Key;
import io.troupe.sharding.security.Renewal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.security.KeyPair;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.UUID;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Issues the certificates of one cluster. Bouncy Castle encodes them, and the JDK signs them. */
public record Authority(Key key) {
  /** Long, because the CA certificate is never renewed. */
  private static final Duration OWN_LIFETIME = Duration.ofDays(50 * 365);

  private static final int SERIAL_BITS = 127;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** Generates the CA of a new cluster. */
  public static Authority found(Instant now) {
    KeyPair pair = Key.pair();
    X500Principal name = new X500Principal("CN=Troupe " + UUID.randomUUID());
    try {
      X509v3CertificateBuilder own =
          draft(name, name, pair.getPublic(), now, OWN_LIFETIME)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign));
      return new Authority(new Key(pair.getPrivate(), List.of(signed(own, pair.getPrivate()))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns a certificate chain for a public key. All processes except untrusted clients act as
   * both TLS client and server.
   */
  public List<X509Certificate> certify(
      Bearer bearer, PublicKey of, Instant now, Duration lifetime) {
    X500Principal issuer = key.certificate().getSubjectX500Principal();
    KeyPurposeId[] uses =
        bearer.grant().isPresent()
            ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
            : new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
    try {
      X509v3CertificateBuilder theirs =
          draft(issuer, new X500Principal(bearer.subject()), of, now, lifetime)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(uses));
      return List.of(signed(theirs, key.secret()), key.certificate());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Generates a key pair and certifies it. */
  public Key issue(Bearer bearer, Instant now, Duration lifetime) {
    KeyPair pair = Key.pair();
    return new Key(pair.getPrivate(), certify(bearer, pair.getPublic(), now, lifetime));
  }

  private static X509v3CertificateBuilder draft(
      X500Principal issuer, X500Principal subject, PublicKey of, Instant now, Duration lifetime) {
    return new JcaX509v3CertificateBuilder(
        issuer,
        new BigInteger(SERIAL_BITS, RANDOM).add(BigInteger.ONE),
        Date.from(now.minus(Renewal.BACKDATED)),
        Date.from(now.plus(lifetime)),
        subject,
        of);
  }

  private static X509Certificate signed(X509v3CertificateBuilder draft, PrivateKey by) {
    try {
      return new JcaX509CertificateConverter()
          .getCertificate(draft.build(new JcaContentSignerBuilder("SHA256withECDSA").build(by)));
    } catch (CertificateException | OperatorCreationException e) {
      throw new IllegalStateException("cannot sign a certificate", e);
    }
  }
}
