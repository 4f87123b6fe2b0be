package io.troupe.actors.fs;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;

/** Converts file names, which are arbitrary bytes, to text without loss. */
public final class FileNameTextEncoding {
  private static final int RAW_BYTE = 0xDC00;
  private static final HexFormat HEX = HexFormat.of().withPrefix("\\x");

  private FileNameTextEncoding() {}

  /**
   * Decodes UTF-8, and maps each invalid byte to an unpaired surrogate from U+DC80 to U+DCFF, as
   * PEP 383 does. Pass the result through {@link #escape} before printing it.
   */
  public static String decode(byte[] bytes) {
    CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
    ByteBuffer in = ByteBuffer.wrap(bytes);
    CharBuffer out = CharBuffer.allocate(bytes.length);
    while (decoder.decode(in, out, true).isError()) {
      out.put((char) (RAW_BYTE + Byte.toUnsignedInt(in.get())));
    }
    return out.flip().toString();
  }

  /** The inverse of {@link #decode}. */
  public static byte[] encode(String text) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream(text.length());
    for (int c : text.codePoints().toArray()) {
      if (Character.getType(c) == Character.SURROGATE) {
        bytes.write(c - RAW_BYTE);
      } else {
        bytes.writeBytes(Character.toString(c).getBytes(StandardCharsets.UTF_8));
      }
    }
    return bytes.toByteArray();
  }

  /** Replaces the invalid bytes in a result of {@link #decode} by U+FFFD. */
  public static String replaceInvalid(String text) {
    int[] codePoints =
        text.codePoints()
            .map(c -> Character.getType(c) == Character.SURROGATE ? 0xFFFD : c)
            .toArray();
    return new String(codePoints, 0, codePoints.length);
  }

  /** Writes control characters, backslashes and invalid bytes as {@code \xNN}, byte by byte. */
  public static String escape(String text) {
    StringBuilder line = new StringBuilder(text.length());
    for (int c : text.codePoints().toArray()) {
      if (c >= RAW_BYTE + 0x80 && c <= RAW_BYTE + 0xFF) {
        line.append(HEX.formatHex(new byte[] {(byte) c}));
      } else if (c == '\\' || Character.isISOControl(c)) {
        line.append(HEX.formatHex(Character.toString(c).getBytes(StandardCharsets.UTF_8)));
      } else {
        line.appendCodePoint(c);
      }
    }
    return line.toString();
  }

  /** Escapes the text and puts it in double quotes, as one value of a log line. */
  public static String quote(String text) {
    return "\"" + escape(text).replace("\"", "\\x22") + "\"";
  }
}
