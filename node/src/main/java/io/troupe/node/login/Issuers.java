package io.troupe.node.login;

import io.troupe.actors.security.PemCodec;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CRL;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import javax.security.auth.x500.X500Principal;

/**
 * A trust store of external certificate authorities, read from a PEM file.
 *
 * @param rules the JDK's validator for certificate paths that end at one of these CAs
 * @param revoked the CRLs in the file, which are not verified because the operator supplied them
 */
public record Issuers(X509TrustManager rules, List<CRL> revoked) {
  private static final Pattern CRL_BLOCK =
      Pattern.compile("-----BEGIN X509 CRL-----[^-]*-----END X509 CRL-----");
  private static final Pattern CRL_REMNANT = Pattern.compile("BEGIN X509 CRL|[\\x00-\\x08]");

  /** Reads a PEM file. The message of any exception names the file. */
  public static Issuers read(Path file) throws IOException {
    if (!Files.isRegularFile(file) || !Files.isReadable(file)) {
      throw new IOException("cannot read the CA certificates in " + file);
    }
    String text = Files.readString(file, StandardCharsets.ISO_8859_1);
    try {
      List<CRL> revoked = parseCrls(text);
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (X509Certificate authority : unrevoked(PemCodec.certificates(text), revoked)) {
        store.setCertificateEntry("authority-" + store.size(), authority);
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(store);
      return new Issuers((X509TrustManager) factory.getTrustManagers()[0], List.copyOf(revoked));
    } catch (GeneralSecurityException e) {
      throw new IOException("cannot use the CA certificates in " + file + ": " + e.getMessage(), e);
    }
  }

  /**
   * Parses all CRLs and rejects a malformed one, because skipping it would admit revoked
   * certificates.
   */
  private static List<CRL> parseCrls(String text) throws GeneralSecurityException {
    List<CRL> lists = new ArrayList<>();
    for (Matcher m = CRL_BLOCK.matcher(text); m.find(); ) {
      lists.add(
          CertificateFactory.getInstance("X.509")
              .generateCRL(
                  new ByteArrayInputStream(m.group().getBytes(StandardCharsets.ISO_8859_1))));
    }
    if (CRL_REMNANT.matcher(CRL_BLOCK.matcher(text).replaceAll("")).find()) {
      throw new GeneralSecurityException(
          "a certificate revocation list is truncated or not in PEM format");
    }
    return lists;
  }

  /** Removes revoked CAs and their subordinate CAs. */
  private static List<X509Certificate> unrevoked(List<X509Certificate> all, List<CRL> revoked) {
    List<X509Certificate> left = new ArrayList<>(all);
    Set<X500Principal> revokedSubjects = new HashSet<>();
    for (int depth = 0; depth < all.size(); depth++) {
      for (X509Certificate authority : List.copyOf(left)) {
        if (revokedSubjects.contains(authority.getIssuerX500Principal())
            || revoked.stream().anyMatch(list -> list.isRevoked(authority))) {
          revokedSubjects.add(authority.getSubjectX500Principal());
          left.remove(authority);
        }
      }
    }
    return left;
  }
}
