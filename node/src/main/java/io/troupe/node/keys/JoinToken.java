package io.troupe.node.keys;

import io.troupe.actors.directory.Role;
import io.troupe.actors.security.CertificateSubject;
import io.troupe.actors.security.PemCodec;
import io.troupe.sharding.NodeAddresses;
import java.io.DataInputStream;
import java.io.IOException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.Set;

/**
 * An invitation for a fixed number of nodes. It is encoded as {@code troupe1.} followed by these
 * fields in base64url:
 *
 * <pre>
 *   0 CA fingerprint | 32 secret | 48 expiry, seconds i64 | 56 CA port u16
 *   58 seed, roles as by writeUTF
 * </pre>
 *
 * @param seed {@code host:port} of the inviting node
 * @param caFingerprint the SHA-256 of the CA certificate, which authenticates the server before the
 *     new node sends the secret
 */
public record JoinToken(
    String seed,
    int caPort,
    String caFingerprint,
    String secret,
    Set<Role> roles,
    Instant expiresAt) {
  private static final String PREFIX = "troupe1.";
  private static final int HASH_BYTES = 32;
  private static final int SECRET_BYTES = 16;
  private static final HexFormat HEX = HexFormat.of();

  public JoinToken {
    roles = Set.copyOf(roles);
  }

  /** Creates a token with a random secret. */
  static JoinToken generate(
      String seed, int caPort, CertificateAuthority issuer, Set<Role> roles, Instant expiresAt) {
    byte[] secret = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(secret);
    return new JoinToken(
        seed,
        caPort,
        hash(issuer.tlsCredentials().certificate()),
        HEX.formatHex(secret),
        roles,
        expiresAt.truncatedTo(ChronoUnit.SECONDS));
  }

  static String hash(X509Certificate certificate) {
    return hash(PemCodec.encoded(certificate));
  }

  static String hash(byte[] bytes) {
    try {
      return HEX.formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JDK has no SHA-256", e);
    }
  }

  /** Whether this is the CA certificate of the inviting node. */
  public boolean matchesCa(X509Certificate certificate) {
    return hash(certificate).equals(caFingerprint);
  }

  /** Returns {@code host:port} of the CA server. */
  public String caAddress() {
    return CertificateAuthorityServer.address(seed, caPort);
  }

  public String encode() {
    return PrefixedBase64Codec.encode(
        PREFIX,
        out -> {
          out.write(HEX.parseHex(caFingerprint + secret));
          out.writeLong(expiresAt.getEpochSecond());
          out.writeShort(caPort);
          out.writeUTF(seed);
          out.writeUTF(CertificateSubject.kind(roles));
        });
  }

  /** Parses a token, or throws {@link IllegalArgumentException} if it is invalid. */
  public static JoinToken decode(String text) {
    try {
      DataInputStream in = PrefixedBase64Codec.decode(PREFIX, text);
      String caFingerprint = HEX.formatHex(in.readNBytes(HASH_BYTES));
      String secret = HEX.formatHex(in.readNBytes(SECRET_BYTES));
      Instant expiresAt = Instant.ofEpochSecond(in.readLong());
      int port = in.readUnsignedShort();
      return new JoinToken(
          NodeAddresses.hostPort(in.readUTF()),
          port,
          caFingerprint,
          secret,
          CertificateSubject.roles(in.readUTF()),
          expiresAt);
    } catch (IOException | IllegalArgumentException | DateTimeException e) {
      throw new IllegalArgumentException(
          "invalid or incomplete token: pass the whole output of troupe invite");
    }
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "invitation by " + seed;
  }
}
