package io.troupe.node.keys;

import io.troupe.actors.directory.Role;
import io.troupe.actors.security.Bearer;
import io.troupe.actors.security.Pem;
import io.troupe.sharding.ClusterNode;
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
 * A single-use invitation for a node. It is encoded as {@code troupe1.} followed by these fields in
 * base64url:
 *
 * <pre>
 *   0 CA fingerprint | 32 secret | 48 expiry, seconds i64 | 56 CA port u16
 *   58 seed, roles as by writeUTF
 * </pre>
 *
 * @param seed {@code host:port} of the inviting node
 * @param authority the SHA-256 of the CA certificate, which authenticates the server before the new
 *     node sends the secret
 */
public record Token(
    String seed, int officePort, String authority, String secret, Set<Role> roles, Instant until) {
  private static final String PREFIX = "troupe1.";
  private static final int HASH_BYTES = 32;
  private static final int SECRET_BYTES = 16;
  private static final HexFormat HEX = HexFormat.of();

  public Token {
    roles = Set.copyOf(roles);
  }

  /** Creates a token with a random secret. */
  static Token of(String seed, int officePort, Authority by, Set<Role> roles, Instant until) {
    byte[] secret = new byte[SECRET_BYTES];
    new SecureRandom().nextBytes(secret);
    return new Token(
        seed,
        officePort,
        hash(by.key().certificate()),
        HEX.formatHex(secret),
        roles,
        until.truncatedTo(ChronoUnit.SECONDS));
  }

  static String hash(X509Certificate certificate) {
    return hash(Pem.encoded(certificate));
  }

  static String hash(byte[] bytes) {
    try {
      return HEX.formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this JDK has no SHA-256", e);
    }
  }

  /** Whether this is the CA certificate of the inviting node. */
  public boolean isBy(X509Certificate certificate) {
    return hash(certificate).equals(authority);
  }

  /** Returns {@code host:port} of the CA server. */
  public String office() {
    return Office.address(seed, officePort);
  }

  public String encode() {
    return OneWord.encode(
        PREFIX,
        out -> {
          out.write(HEX.parseHex(authority + secret));
          out.writeLong(until.getEpochSecond());
          out.writeShort(officePort);
          out.writeUTF(seed);
          out.writeUTF(Bearer.kind(roles));
        });
  }

  /** Parses a token, or throws {@link IllegalArgumentException} if it is invalid. */
  public static Token decode(String text) {
    try {
      DataInputStream in = OneWord.decode(PREFIX, text);
      String authority = HEX.formatHex(in.readNBytes(HASH_BYTES));
      String secret = HEX.formatHex(in.readNBytes(SECRET_BYTES));
      Instant until = Instant.ofEpochSecond(in.readLong());
      int port = in.readUnsignedShort();
      return new Token(
          ClusterNode.hostPort(in.readUTF()),
          port,
          authority,
          secret,
          Bearer.roles(in.readUTF()),
          until);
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
