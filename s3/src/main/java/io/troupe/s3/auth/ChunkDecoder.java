package io.troupe.s3.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.troupe.s3.checksum.ChecksumAlgorithm;
import io.troupe.s3.checksum.Hasher;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Removes the framing of the coding aws-chunked, and verifies its signatures.
 *
 * <pre>
 *   SIZE[;chunk-signature=HEX] CRLF data CRLF  …  0[;chunk-signature=HEX] CRLF
 *   [NAME:VALUE CRLF [x-amz-trailer-signature:HEX CRLF]] CRLF
 * </pre>
 *
 * A chunk is verified at its end, so the reader must discard everything after an exception.
 */
final class ChunkDecoder extends InputStream {
  private static final Pattern CHUNK_HEADER =
      Pattern.compile("([0-9a-fA-F]{1,15})(?:;chunk-signature=([0-9a-f]{64}))?");
  private static final String TRAILER_SIGNATURE = "x-amz-trailer-signature";
  private static final int MAX_LINE_BYTES = 256;
  private static final int MAX_TRAILER_BYTES = 1_024;

  private final InputStream in;
  private final Optional<ChunkSigner> signer;
  private final Optional<String> trailerName;
  private Optional<String> trailer = Optional.empty();
  private Optional<Hasher> hash = Optional.empty();
  private String signature = "";
  private long remaining;
  private boolean hasEnded;

  ChunkDecoder(InputStream in, Optional<ChunkSigner> signer, Optional<String> trailerName) {
    this.in = in;
    this.signer = signer;
    this.trailerName = trailerName;
  }

  /** Returns the value of the announced trailer, once the stream has ended. */
  Optional<String> trailer() {
    return trailer;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] to, int offset, int max) throws IOException {
    if (max == 0) {
      return 0;
    }
    if (remaining == 0 && !hasEnded) {
      beginChunk();
    }
    if (hasEnded) {
      return -1;
    }
    int n = in.read(to, offset, (int) Math.min(max, remaining));
    if (n < 0) {
      throw malformed();
    }
    hash.ifPresent(h -> h.update(to, offset, n));
    remaining -= n;
    if (remaining == 0) {
      verifyChunk();
      if (!readLine().isEmpty()) {
        throw malformed();
      }
    }
    return n;
  }

  private void beginChunk() throws IOException {
    Matcher header = CHUNK_HEADER.matcher(readLine());
    if (!header.matches()) {
      throw malformed();
    }
    remaining = Long.parseLong(header.group(1), 16);
    signature = Objects.requireNonNullElse(header.group(2), "");
    hash = signer.map(_ -> ChecksumAlgorithm.SHA256.newHasher());
    if (remaining == 0) {
      verifyChunk();
      readTrailer();
      hasEnded = true;
    }
  }

  private void verifyChunk() {
    signer.ifPresent(s -> s.verifyChunk(hash.orElseThrow().finish(), signature));
  }

  /** Clients differ in their line ends and blank lines here. */
  private void readTrailer() throws IOException {
    byte[] rest = in.readNBytes(MAX_TRAILER_BYTES);
    Map<String, String> fields = new HashMap<>();
    for (String line : new String(rest, ISO_8859_1).lines().filter(l -> !l.isEmpty()).toList()) {
      String[] sides = line.split(":", 2);
      if (sides.length < 2
          || fields.put(sides[0].toLowerCase(Locale.ROOT), sides[1].strip()) != null) {
        throw malformed();
      }
    }
    String claimed = Objects.requireNonNullElse(fields.remove(TRAILER_SIGNATURE), "");
    trailer = trailerName.map(fields::remove);
    if (rest.length == MAX_TRAILER_BYTES
        || !fields.isEmpty()
        || trailer.isPresent() != trailerName.isPresent()) {
      throw S3Error.INVALID_REQUEST.because(
          "the body must end with exactly the trailer that x-amz-trailer names");
    }
    if (trailer.isPresent() && signer.isPresent()) {
      signer.get().verifyTrailer(trailerName.orElseThrow() + ":" + trailer.get() + "\n", claimed);
    }
  }

  private String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int b = in.read(); b != '\r'; b = in.read()) {
      if (b < 0 || line.length() == MAX_LINE_BYTES) {
        throw malformed();
      }
      line.append((char) b);
    }
    if (in.read() != '\n') {
      throw malformed();
    }
    return line.toString();
  }

  private static S3Exception malformed() {
    return S3Error.INCOMPLETE_BODY.because("the chunks of the body are malformed or cut off");
  }
}
