package io.troupe.gateway.nio;

import io.troupe.actors.fs.NameText;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.InvalidPathException;
import java.util.HexFormat;

/**
 * Paths as strings. Their bytes are UTF-8; each byte that is not is one of the characters U+DC80 to
 * U+DCFF, which no text has, and turns into the same byte again. So a file of any name can be
 * reached by what a listing calls it. (Python does the same, PEP 383.)
 */
final class Text {
  private static final char ESCAPE = '\uDC00';
  private static final String PLAIN_IN_URI = "-_.~!$&'()*+,;=:@/";

  private Text() {}

  static String of(byte[] bytes) {
    String text = new String(bytes, StandardCharsets.UTF_8);
    return text.indexOf('\uFFFD') < 0 ? text : NameText.decode(bytes);
  }

  /**
   * The bytes of a path.
   *
   * @throws InvalidPathException where it has a character that no name can have
   */
  static byte[] bytes(String text) {
    int odd = firstOdd(text);
    if (odd < 0) {
      return text.getBytes(StandardCharsets.UTF_8);
    }
    ByteArrayOutputStream out = new ByteArrayOutputStream(text.length() + 16);
    int done = 0;
    for (int i = odd; i < text.length(); i++) {
      char c = text.charAt(i);
      if (Character.isHighSurrogate(c)
          && i + 1 < text.length()
          && Character.isLowSurrogate(text.charAt(i + 1))) {
        i++;
      } else if (c == 0) {
        throw new InvalidPathException(text, "a name cannot have the character NUL", i);
      } else if (Character.isSurrogate(c)) {
        if (c < ESCAPE + 0x80 || c > ESCAPE + 0xFF) {
          throw new InvalidPathException(text, "half a character", i);
        }
        out.writeBytes(text.substring(done, i).getBytes(StandardCharsets.UTF_8));
        out.write(c - ESCAPE);
        done = i + 1;
      }
    }
    out.writeBytes(text.substring(done).getBytes(StandardCharsets.UTF_8));
    return out.toByteArray();
  }

  private static int firstOdd(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (text.charAt(i) == 0 || Character.isSurrogate(text.charAt(i))) {
        return i;
      }
    }
    return -1;
  }

  /** As a part of a URI. */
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

  /** What {@link java.net.URI#getRawPath} stands for; a URI has checked its escapes. */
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
