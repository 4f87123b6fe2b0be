package io.troupe.node.keys;

import io.troupe.actors.security.PeerTrustManager;
import io.troupe.sharding.NodeAddresses;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.HexFormat;

/**
 * Identifies a login endpoint and its CA, and contains no secret. It is encoded as {@code
 * troupe-login1.} followed by these fields in base64url:
 *
 * <pre>
 *   0 CA fingerprint | 32 login port u16 | 34 node as by writeUTF
 * </pre>
 *
 * @param node {@code host:port} of the node that accepts logins
 * @param caFingerprint the SHA-256 of the CA certificate, which authenticates the server before a
 *     credential is sent
 */
public record LoginConnectionString(String node, int port, String caFingerprint) {
  private static final String PREFIX = "troupe-login1.";
  private static final int HASH_BYTES = 32;

  /** Returns {@code host:port} of the login endpoint. */
  public String loginAddress() {
    return CertificateAuthorityServer.address(node, port);
  }

  /** Returns a trust manager for one connection to the endpoint. */
  public PeerTrustManager trust() {
    return new PeerTrustManager(
        shown -> shown.stream().filter(c -> JoinToken.hash(c).equals(caFingerprint)).toList(),
        certificateSubject -> false);
  }

  public String encode() {
    return PrefixedBase64Codec.encode(
        PREFIX,
        out -> {
          out.write(HexFormat.of().parseHex(caFingerprint));
          out.writeShort(port);
          out.writeUTF(node);
        });
  }

  /** Parses a login string, or throws {@link IllegalArgumentException} if it is invalid. */
  public static LoginConnectionString decode(String text) {
    try {
      DataInputStream in = PrefixedBase64Codec.decode(PREFIX, text);
      String caFingerprint = HexFormat.of().formatHex(in.readNBytes(HASH_BYTES));
      int port = in.readUnsignedShort();
      return new LoginConnectionString(NodeAddresses.hostPort(in.readUTF()), port, caFingerprint);
    } catch (IOException | IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "invalid or incomplete login string: pass the whole output of troupe invite --users");
    }
  }
}
