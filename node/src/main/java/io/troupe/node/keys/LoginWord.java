package io.troupe.node.keys;

import io.troupe.actors.security.Trust;
import io.troupe.sharding.ClusterNode;
import java.io.DataInputStream;
import java.io.IOException;
import java.util.HexFormat;

/**
 * Where people log in, and whom they believe there; it holds no secret. {@code troupe-login1.}, and
 * in base64url
 *
 * <pre>
 *   0 authority | 32 port for logins u16 | 34 node as by writeUTF
 * </pre>
 *
 * @param node {@code host:port} of the one with that office
 * @param authority its certificate's SHA-256, by which the office is known before a proof is shown
 */
public record LoginWord(String node, int port, String authority) {
  private static final String PREFIX = "troupe-login1.";
  private static final int HASH_BYTES = 32;

  /** {@code host:port}. */
  public String office() {
    return Office.address(node, port);
  }

  /** For one connection to it. */
  public Trust trust() {
    return new Trust(
        shown -> shown.stream().filter(c -> Token.hash(c).equals(authority)).toList(),
        bearer -> false);
  }

  public String encode() {
    return OneWord.encode(
        PREFIX,
        out -> {
          out.write(HexFormat.of().parseHex(authority));
          out.writeShort(port);
          out.writeUTF(node);
        });
  }

  /** Throws {@link IllegalArgumentException} for what is none. */
  public static LoginWord decode(String text) {
    try {
      DataInputStream in = OneWord.decode(PREFIX, text);
      String authority = HexFormat.of().formatHex(in.readNBytes(HASH_BYTES));
      int port = in.readUnsignedShort();
      return new LoginWord(ClusterNode.hostPort(in.readUTF()), port, authority);
    } catch (IOException | IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "invalid or incomplete login string: pass the whole output of troupe invite --users");
    }
  }
}
