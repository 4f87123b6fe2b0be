package io.troupe.s3.protocol;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A range of an object's bytes. */
public record ByteRange(long offset, long length) {
  private static final Pattern SYNTAX = Pattern.compile("bytes=([0-9]{0,19})-([0-9]{0,19})");

  /** Parses a {@code Range} header. As in S3, other units and lists of ranges select everything. */
  public static Optional<ByteRange> parse(String header, long sizeBytes) {
    Matcher m = SYNTAX.matcher(header);
    if (!m.matches() || (m.group(1).isEmpty() && m.group(2).isEmpty())) {
      return Optional.empty();
    }
    boolean isSuffix = m.group(1).isEmpty();
    long first = isSuffix ? Math.max(0, sizeBytes - number(m.group(2))) : number(m.group(1));
    long last =
        isSuffix || m.group(2).isEmpty()
            ? sizeBytes - 1
            : Math.min(number(m.group(2)), sizeBytes - 1);
    if (first > last) {
      throw outside(sizeBytes);
    }
    return Optional.of(new ByteRange(first, last - first + 1));
  }

  /** Parses the range of a copy, which must name both ends and lie within the source. */
  public static ByteRange parseExact(String header, long sizeBytes) {
    Matcher m = SYNTAX.matcher(header);
    if (!m.matches() || m.group(1).isEmpty() || m.group(2).isEmpty()) {
      throw S3Error.INVALID_ARGUMENT.because("the range of a copy must be bytes=FIRST-LAST");
    }
    if (number(m.group(2)) >= sizeBytes) {
      throw outside(sizeBytes);
    }
    return parse(header, sizeBytes).orElseThrow();
  }

  private static long number(String digits) {
    long value = Long.parseUnsignedLong(digits);
    return value < 0 ? Long.MAX_VALUE : value;
  }

  private static S3Exception outside(long sizeBytes) {
    return S3Error.INVALID_RANGE.because(
        "the range is not within the object's " + sizeBytes + " bytes");
  }

  public String contentRange(long sizeBytes) {
    return "bytes " + offset + "-" + (offset + length - 1) + "/" + sizeBytes;
  }
}
