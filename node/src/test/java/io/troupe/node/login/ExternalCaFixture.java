package io.troupe.node.login;

import io.troupe.actors.security.PemCodec;
import io.troupe.actors.security.TlsCredentials;
import io.troupe.node.keys.CertificateAuthority;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v2CRLBuilder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.ContentSigner;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** An organization's own CA, which issues certificates to its users and servers. */
final class ExternalCaFixture {
  private final TlsCredentials tlsCredentials =
      CertificateAuthority.generate(Instant.now()).tlsCredentials();
  private long serial;

  Path writeTo(Path file) throws IOException {
    return Files.writeString(file, PemCodec.of(tlsCredentials.chain()));
  }

  TlsCredentials person(String subject) throws Exception {
    return issue(
        subject,
        TlsCredentials.generateKeyPair(),
        KeyPurposeId.id_kp_clientAuth,
        Duration.ofDays(1));
  }

  /**
   * Issues a server key for 127.0.0.1. Uses RSA, because slapd's GnuTLS cannot read the JDK's P-256
   * keys.
   */
  TlsCredentials server() throws Exception {
    return issue("CN=server", rsa(), KeyPurposeId.id_kp_serverAuth, Duration.ofDays(1));
  }

  static KeyPair rsa() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2048);
    return generator.generateKeyPair();
  }

  TlsCredentials issue(String subject, KeyPair pair, KeyPurposeId use, Duration left)
      throws IOException, GeneralSecurityException, OperatorCreationException {
    return issue(subject, pair, use, left, new GeneralName(GeneralName.iPAddress, "127.0.0.1"));
  }

  TlsCredentials issue(
      String subject, KeyPair pair, KeyPurposeId use, Duration left, GeneralName alternative)
      throws IOException, GeneralSecurityException, OperatorCreationException {
    X509v3CertificateBuilder draft =
        new JcaX509v3CertificateBuilder(
                tlsCredentials.certificate(),
                BigInteger.valueOf(++serial),
                Date.from(Instant.now().minus(Duration.ofHours(2))),
                Date.from(Instant.now().plus(left)),
                new X500Principal(subject),
                pair.getPublic())
            .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(use))
            .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(alternative));
    return new TlsCredentials(
        pair.getPrivate(),
        List.of(new JcaX509CertificateConverter().getCertificate(draft.build(signer()))));
  }

  /** Returns a PEM-encoded CRL that revokes the given certificate. */
  String revoke(TlsCredentials issued) throws IOException, OperatorCreationException {
    Date now = Date.from(Instant.now());
    byte[] list =
        new JcaX509v2CRLBuilder(tlsCredentials.certificate(), now)
            .addCRLEntry(issued.certificate().getSerialNumber(), now, CRLReason.keyCompromise)
            .build(signer())
            .getEncoded();
    return "-----BEGIN X509 CRL-----\n%s\n-----END X509 CRL-----\n"
        .formatted(Base64.getMimeEncoder().encodeToString(list));
  }

  private ContentSigner signer() throws OperatorCreationException {
    return new JcaContentSignerBuilder("SHA256withECDSA").build(tlsCredentials.privateKey());
  }
}
