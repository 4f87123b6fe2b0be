package io.troupe.node.keys;

import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.sharding.security.CertificateRenewer;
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
public record CertificateAuthority(TlsCredentials tlsCredentials) {
  /** Long, because the CA certificate is never renewed. */
  private static final Duration CA_LIFETIME = Duration.ofDays(50 * 365);

  private static final int SERIAL_BITS = 127;
  private static final SecureRandom RANDOM = new SecureRandom();

  /** Generates the CA of a new cluster. */
  public static CertificateAuthority generate(Instant now) {
    KeyPair pair = TlsCredentials.generateKeyPair();
    X500Principal name = new X500Principal("CN=Troupe " + UUID.randomUUID());
    try {
      X509v3CertificateBuilder own =
          newBuilder(name, name, pair.getPublic(), now, CA_LIFETIME)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign));
      return new CertificateAuthority(
          new TlsCredentials(pair.getPrivate(), List.of(sign(own, pair.getPrivate()))));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Returns a certificate chain for a public key. All processes except untrusted clients act as
   * both TLS client and server.
   */
  public List<X509Certificate> certify(
      CertificateSubject certificateSubject, PublicKey publicKey, Instant now, Duration lifetime) {
    X500Principal issuer = tlsCredentials.certificate().getSubjectX500Principal();
    KeyPurposeId[] uses =
        certificateSubject.grant().isPresent()
            ? new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth}
            : new KeyPurposeId[] {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
    try {
      X509v3CertificateBuilder caBuilder =
          newBuilder(
                  issuer,
                  new X500Principal(certificateSubject.distinguishedName()),
                  publicKey,
                  now,
                  lifetime)
              .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
              .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
              .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(uses));
      return List.of(sign(caBuilder, tlsCredentials.privateKey()), tlsCredentials.certificate());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Generates a key pair and certifies it. */
  public TlsCredentials issue(
      CertificateSubject certificateSubject, Instant now, Duration lifetime) {
    KeyPair pair = TlsCredentials.generateKeyPair();
    return new TlsCredentials(
        pair.getPrivate(), certify(certificateSubject, pair.getPublic(), now, lifetime));
  }

  private static X509v3CertificateBuilder newBuilder(
      X500Principal issuer,
      X500Principal subject,
      PublicKey publicKey,
      Instant now,
      Duration lifetime) {
    return new JcaX509v3CertificateBuilder(
        issuer,
        new BigInteger(SERIAL_BITS, RANDOM).add(BigInteger.ONE),
        Date.from(now.minus(CertificateRenewer.BACKDATED)),
        Date.from(now.plus(lifetime)),
        subject,
        publicKey);
  }

  private static X509Certificate sign(X509v3CertificateBuilder draft, PrivateKey signingKey) {
    try {
      return new JcaX509CertificateConverter()
          .getCertificate(
              draft.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signingKey)));
    } catch (CertificateException | OperatorCreationException e) {
      throw new IllegalStateException("cannot sign a certificate", e);
    }
  }
}
