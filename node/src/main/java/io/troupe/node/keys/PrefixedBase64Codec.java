package io.troupe.node.keys;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Base64;

/** Encodes bytes for copy and paste, as a prefix followed by base64url. */
final class PrefixedBase64Codec {
  interface FieldWriter {
    void write(DataOutputStream out) throws IOException;
  }

  private PrefixedBase64Codec() {}

  static String encode(String prefix, FieldWriter fields) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      fields.write(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return prefix + Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray());
  }

  /**
   * Decodes text, ignoring whitespace such as line breaks added by email. Throws {@link
   * IllegalArgumentException} for other invalid characters.
   */
  static DataInputStream decode(String prefix, String text) throws IOException {
    String joined = text.replaceAll("\\s", "");
    if (!joined.startsWith(prefix)) {
      throw new IOException("the token or login string has the wrong prefix");
    }
    return new DataInputStream(
        new ByteArrayInputStream(Base64.getUrlDecoder().decode(joined.substring(prefix.length()))));
  }
}
