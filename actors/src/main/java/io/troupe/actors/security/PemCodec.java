package io.troupe.actors.security;

import java.io.ByteArrayInputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;

/** Keys and certificates as text (RFC 7468). */
public final class PemCodec {
  private static final String CERTIFICATE = "CERTIFICATE";
  private static final String PRIVATE_KEY = "PRIVATE KEY";
  private static final int LINE = 64;

  private PemCodec() {}

  /** Encodes the private key, followed by the chain. */
  public static String of(TlsCredentials key) {
    return block(PRIVATE_KEY, key.privateKey().getEncoded()) + of(key.chain());
  }

  public static String of(List<X509Certificate> certificates) {
    StringBuilder text = new StringBuilder();
    for (X509Certificate c : certificates) {
      text.append(block(CERTIFICATE, encoded(c)));
    }
    return text.toString();
  }

  public static byte[] encoded(X509Certificate certificate) {
    try {
      return certificate.getEncoded();
    } catch (CertificateException e) {
      throw new IllegalStateException("cannot encode a certificate", e);
    }
  }

  private static String block(String label, byte[] bytes) {
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
        .formatted(label, Base64.getMimeEncoder(LINE, new byte[] {'\n'}).encodeToString(bytes));
  }

  private static List<byte[]> blocks(String label, String text) throws GeneralSecurityException {
    try {
      return Pattern.compile("-----BEGIN %1$s-----([^-]*)-----END %1$s-----".formatted(label))
          .matcher(text)
          .results()
          .map(found -> Base64.getMimeDecoder().decode(found.group(1)))
          .toList();
    } catch (IllegalArgumentException e) {
      throw new GeneralSecurityException("its " + label + " is damaged", e);
    }
  }

  /** Parses the certificates in the text, and throws if there is none. */
  public static List<X509Certificate> certificates(String text) throws GeneralSecurityException {
    List<X509Certificate> found = new ArrayList<>();
    for (byte[] bytes : blocks(CERTIFICATE, text)) {
      found.add(
          (X509Certificate)
              CertificateFactory.getInstance("X.509")
                  .generateCertificate(new ByteArrayInputStream(bytes)));
    }
    if (found.isEmpty()) {
      throw new GeneralSecurityException("there is no certificate in it");
    }
    return found;
  }

  /** Parses a private key and its chain, in either order. */
  public static TlsCredentials key(String text) throws GeneralSecurityException {
    List<X509Certificate> chain = certificates(text);
    List<byte[]> secrets = blocks(PRIVATE_KEY, text);
    if (secrets.isEmpty()) {
      throw new GeneralSecurityException(
          text.contains(PRIVATE_KEY)
              ? "its private key is encrypted or in a legacy format: convert it with openssl pkey"
              : "there is no private key in it");
    }
    KeyFactory factory = KeyFactory.getInstance(chain.getFirst().getPublicKey().getAlgorithm());
    return new TlsCredentials(
        factory.generatePrivate(new PKCS8EncodedKeySpec(secrets.getFirst())), chain);
  }
}
