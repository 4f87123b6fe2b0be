package io.troupe.s3.checksum;

import java.math.BigInteger;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The checksum of an object or a part.
 *
 * @param value in Base64; a composite checksum ends in a dash and the number of parts
 */
public record Checksum(ChecksumAlgorithm algorithm, String value) {
  /** How the checksum of a multipart object is computed. */
  public enum Type {
    /** Over the checksums of the parts. */
    COMPOSITE,
    /** Over the content. */
    FULL_OBJECT
  }

  private static final Pattern STORED =
      Pattern.compile(
          "(\\w+):((?:[A-Za-z0-9+/]{4}){1,21}[A-Za-z0-9+/]{2}[A-Za-z0-9+/=]=(?:-[0-9]{1,5})?)");

  public static Checksum of(ChecksumAlgorithm algorithm, byte[] bytes) {
    return new Checksum(algorithm, Base64.getEncoder().encodeToString(bytes));
  }

  /** Parses the result of {@link #toString}; empty for other text. */
  public static Optional<Checksum> parse(String text) {
    Matcher m = STORED.matcher(text);
    return m.matches()
        ? ChecksumAlgorithm.named(m.group(1)).map(a -> new Checksum(a, m.group(2)))
        : Optional.empty();
  }

  /** Returns the composite checksum of parts that have the same algorithm. */
  public static Checksum composite(List<Checksum> parts) {
    ChecksumAlgorithm algorithm = parts.getFirst().algorithm();
    Hasher hasher = algorithm.newHasher();
    for (Checksum part : parts) {
      byte[] bytes = part.bytes();
      hasher.update(bytes, 0, bytes.length);
    }
    return new Checksum(algorithm, of(algorithm, hasher.finish()).value() + "-" + parts.size());
  }

  /** Returns the CRC of this content followed by another. */
  public Checksum followedBy(Checksum next, long nextBytes) {
    CrcPolynomial polynomial = algorithm.polynomial().orElseThrow();
    return of(
        algorithm, polynomial.toBytes(polynomial.concatenate(number(), next.number(), nextBytes)));
  }

  private long number() {
    return new BigInteger(1, bytes()).longValue();
  }

  private String withoutPartCount() {
    return type() == Type.COMPOSITE ? value.substring(0, value.indexOf('-')) : value;
  }

  public byte[] bytes() {
    return Base64.getDecoder().decode(withoutPartCount());
  }

  public Type type() {
    return value.contains("-") ? Type.COMPOSITE : Type.FULL_OBJECT;
  }

  /** Whether a client's value agrees. Some clients omit the number of parts. */
  public boolean matches(String claimed) {
    return claimed.equals(value) || claimed.equals(withoutPartCount());
  }

  @Override
  public String toString() {
    return algorithm + ":" + value;
  }
}
