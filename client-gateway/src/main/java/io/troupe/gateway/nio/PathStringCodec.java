package io.troupe.gateway.nio;

import io.troupe.actors.fs.FileNameTextEncoding;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.util.HexFormat;

/**
 * Converts paths between bytes and strings without loss. The encoding is UTF-8, and each invalid
 * byte maps to one of the lone surrogates U+DC80 to U+DCFF, as in Python's PEP 383. So every file
 * can be opened by its listed name.
 */
final class PathStringCodec {
  private static final char ESCAPE = '\uDC00';
  private static final String PLAIN_IN_URI = "-_.~!$&'()*+,;=:@/";

  private PathStringCodec() {}

  static String decode(byte[] bytes) {
    String text = new String(bytes, StandardCharsets.UTF_8);
    return text.indexOf('\uFFFD') < 0 ? text : FileNameTextEncoding.decode(bytes);
  }

  /**
   * Returns the bytes of a path.
   *
   * @throws InvalidPathException if it has a character that is invalid in a name
   */
  static byte[] encode(String text) {
    int special = firstNulOrSurrogate(text);
    if (special < 0) {
      return text.getBytes(StandardCharsets.UTF_8);
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream(text.length() + 16);
    int done = 0;
    for (int i = special; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isHighSurrogate(c)
          && i + 1 < text.length()
          && Character.isLowSurrogate(text.charAt(i + 1))) {
        i++;
      } else if (c == 0) {
        throw new InvalidPathException(text, "a name cannot have the character NUL", i);
      } else if (Character.isSurrogate(c)) {
        if (c < ESCAPE + 0x80 || c > ESCAPE + 0xFF) {
          throw new InvalidPathException(text, "unpaired surrogate", i);
        }
        out.writeBytes(text.substring(done, i).getBytes(StandardCharsets.UTF_8));
        out.write(c - ESCAPE);
        done = i + 1;
      }
    }
    out.writeBytes(text.substring(done).getBytes(StandardCharsets.UTF_8));
    return out.toByteArray();
  }

  private static int firstNulOrSurrogate(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) == 0 || Character.isSurrogate(text.charAt(i))) {
        return i;
      }
    }
    return -1;
  }

  /** Percent-encodes the bytes for a URI. */
  static String toUri(byte[] bytes) {
    StringBuilder uri = new StringBuilder(bytes.length + 16);
    for (byte b : bytes) {
      char c = (char) (b & 0xFF);
      if ((c >= 'a' && c <= 'z')
          || (c >= 'A' && c <= 'Z')
          || (c >= '0' && c <= '9')
          || PLAIN_IN_URI.indexOf(c) >= 0) {
        uri.append(c);
      } else {
        uri.append('%').append(HexFormat.of().withUpperCase().toHexDigits(b));
      }
    }
    return uri.toString();
  }

  /** Decodes the result of {@link java.net.URI#getRawPath}, whose escapes are already validated. */
  static byte[] ofUri(String raw) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(raw.length());
    for (int i = 0; i < raw.length(); i++) {
      char c = raw.charAt(i);
      if (c == '%') {
        out.write(HexFormat.fromHexDigits(raw, i + 1, i + 3));
        i += 2;
      } else if (c < 0x80) {
        out.write(c);
      } else {
        int end = Character.isHighSurrogate(c) && i + 1 < raw.length() ? i + 2 : i + 1;
        out.writeBytes(raw.substring(i, end).getBytes(StandardCharsets.UTF_8));
        i = end - 1;
      }
    }
    return out.toByteArray();
  }
}
