package io.troupe.s3.protocol;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.HexFormat;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Percent-encoding of UTF-8, as AWS Signature Version 4 defines it. */
public final class UriEncoding {
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private UriEncoding() {}

  /** Encodes everything except letters, digits and {@code -._~}. */
  public static String encode(String text) {
    StringBuilder encoded = new StringBuilder(text.length());
    for (byte b : text.getBytes(UTF_8)) {
      if (b > 0 && (Character.isLetterOrDigit(b) || "-._~".indexOf(b) >= 0)) {
        encoded.append((char) b);
      } else {
        encoded.append('%').append(HEX.toHexDigits(b));
      }
    }
    return encoded.toString();
  }

  /** Like {@link #encode}, but keeps slashes. */
  public static String encodePath(String path) {
    return encode(path).replace("%2F", "/");
  }

  /** Decodes a path, in which a plus sign stands for itself. */
  public static String decodePath(String encoded) {
    byte[] in = encoded.getBytes(UTF_8);
    ByteArrayOutputStream out = new ByteArrayOutputStream(in.length);
    int at = 0;
    while (at < in.length) {
      if (in[at] != '%') {
        out.write(in[at++]);
      } else if (at + 2 < in.length
          && HexFormat.isHexDigit(in[at + 1])
          && HexFormat.isHexDigit(in[at + 2])) {
        out.write(HexFormat.fromHexDigit(in[at + 1]) << 4 | HexFormat.fromHexDigit(in[at + 2]));
        at += 3;
      } else {
        throw S3Error.INVALID_URI.because(
            "a percent sign must be followed by two hexadecimal digits");
      }
    }
    return strictUtf8(out.toByteArray())
        .orElseThrow(() -> S3Error.INVALID_URI.because("keys and parameters must be UTF-8"));
  }

  /** Decodes {@code a=1&b}, and refuses a name that occurs twice. */
  public static SortedMap<String, String> decodeQuery(String query) {
    SortedMap<String, String> parameters = new TreeMap<>();
    for (String pair : query.replace('+', ' ').split("&", -1)) {
      String[] sides = pair.split("=", 2);
      String name = decodePath(sides[0]);
      if (!pair.isEmpty()
          && parameters.put(name, sides.length == 1 ? "" : decodePath(sides[1])) != null) {
        throw S3Error.INVALID_ARGUMENT.because("the parameter " + name + " occurs twice");
      }
    }
    return parameters;
  }

  /** Returns empty unless the bytes are valid UTF-8. */
  public static Optional<String> strictUtf8(byte[] bytes) {
    try {
      return Optional.of(UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
    } catch (CharacterCodingException e) {
      return Optional.empty();
    }
  }

  /** Returns a string with one character for each byte of the text's UTF-8. */
  public static String toByteString(String text) {
    return new String(text.getBytes(UTF_8), ISO_8859_1);
  }

  /** The inverse of {@link #toByteString}. */
  public static String fromByteString(String bytes) {
    return new String(bytes.getBytes(ISO_8859_1), UTF_8);
  }
}
