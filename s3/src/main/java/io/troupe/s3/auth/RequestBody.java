package io.troupe.s3.auth;

import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.ChecksumAlgorithm;
import io.troupe.s3.checksum.ContentDigest;
import io.troupe.s3.checksum.DigestingStream;
import io.troupe.s3.checksum.Hasher;
import io.troupe.s3.protocol.ChecksumClaim;
import io.troupe.s3.protocol.S3Error;
import io.troupe.s3.protocol.S3Exception;
import io.troupe.s3.protocol.S3Request;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;

/** The body of an authenticated request, which can be read once. */
public final class RequestBody {
  static final String HASH_HEADER = "x-amz-content-sha256";
  static final String UNSIGNED = "UNSIGNED-PAYLOAD";

  private static final String UNSIGNED_CHUNKS = "STREAMING-UNSIGNED-PAYLOAD-TRAILER";
  private static final Set<String> SIGNED_CHUNKS =
      Set.of("STREAMING-AWS4-HMAC-SHA256-PAYLOAD", "STREAMING-AWS4-HMAC-SHA256-PAYLOAD-TRAILER");
  private static final String DECODED_LENGTH = "x-amz-decoded-content-length";
  private static final Pattern SHA256 = Pattern.compile("[0-9a-fA-F]{64}");
  private static final Pattern MD5 = Pattern.compile("[A-Za-z0-9+/]{22}==");

  private final S3Request request;
  private final InputStream raw;
  private final String payloadHash;
  private final Optional<ChunkSigner> signer;
  private final boolean isChunked;

  RequestBody(
      S3Request request, InputStream raw, String payloadHash, Optional<ChunkSigner> signer) {
    this.request = request;
    this.raw = raw;
    this.payloadHash = payloadHash;
    this.signer = signer.filter(_ -> SIGNED_CHUNKS.contains(payloadHash));
    this.isChunked = this.signer.isPresent() || payloadHash.equals(UNSIGNED_CHUNKS);
    if (!isChunked && !payloadHash.equals(UNSIGNED) && !SHA256.matcher(payloadHash).matches()) {
      throw S3Error.INVALID_ARGUMENT.because(
          HASH_HEADER + " is neither a SHA-256 hash nor a supported encoding");
    }
    if (!isChunked
        && (request.header(DECODED_LENGTH).isPresent()
            || request.header("x-amz-trailer").isPresent())) {
      throw S3Error.INVALID_REQUEST.because(
          "a chunked body needs a STREAMING value in " + HASH_HEADER);
    }
    if (request.header("content-md5").filter(MD5.asMatchPredicate().negate()).isPresent()) {
      throw S3Error.INVALID_DIGEST.because("Content-MD5 must be 16 bytes in Base64");
    }
  }

  /** Returns the length of the content; empty if the client has not announced it. */
  public OptionalLong length() {
    if (isChunked) {
      return request.numberHeader(DECODED_LENGTH);
    }
    return request.header("transfer-encoding").isPresent()
        ? OptionalLong.empty()
        : OptionalLong.of(request.numberHeader("content-length").orElse(0));
  }

  /**
   * Opens the content. {@link DigestingStream#finish} verifies all of the client's claims.
   *
   * @param claim the checksum that applies to the body
   */
  public DigestingStream open(Optional<ChecksumClaim> claim, long maxBytes) {
    if (length().orElse(0) > maxBytes) {
      throw tooLarge(maxBytes);
    }
    Optional<String> trailerName =
        claim.filter(ChecksumClaim::isInTrailer).map(c -> c.algorithm().header());
    Optional<ChunkDecoder> chunks =
        isChunked ? Optional.of(new ChunkDecoder(raw, signer, trailerName)) : Optional.empty();
    CheckedContent content = new CheckedContent(chunks.isPresent() ? chunks.get() : raw, maxBytes);
    return new DigestingStream(
        content,
        length(),
        claim.map(ChecksumClaim::algorithm),
        digest -> {
          content.verify();
          verifyMd5(digest);
          claim
              .flatMap(ChecksumClaim::value)
              .or(() -> chunks.flatMap(ChunkDecoder::trailer))
              .ifPresent(value -> ChecksumClaim.verify(digest.checksum().orElseThrow(), value));
        });
  }

  private void verifyMd5(ContentDigest digest) {
    Checksum md5 = Checksum.of(ChecksumAlgorithm.MD5, HexFormat.of().parseHex(digest.md5()));
    request.header("content-md5").ifPresent(value -> ChecksumClaim.verify(md5, value));
  }

  private static S3Exception tooLarge(long maxBytes) {
    return S3Error.ENTITY_TOO_LARGE.because(
        "the body of this request is limited to " + maxBytes + " bytes");
  }

  /** Enforces the length and the signed hash, and turns a failed connection into an S3 error. */
  private final class CheckedContent extends InputStream {
    private final InputStream in;
    private final long maxBytes;
    private final OptionalLong announced = length();
    private final Optional<Hasher> hash =
        SHA256.matcher(payloadHash).matches()
            ? Optional.of(ChecksumAlgorithm.SHA256.newHasher())
            : Optional.empty();
    private long count;
    private boolean hasEnded;

    CheckedContent(InputStream in, long maxBytes) {
      this.in = in;
      this.maxBytes = maxBytes;
    }

    @Override
    public int read() throws IOException {
      byte[] one = new byte[1];
      return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xff;
    }

    @Override
    public int read(byte[] to, int offset, int max) {
      int n = receive(to, offset, max);
      if (n < 0) {
        hasEnded = true;
        return n;
      }
      count += n;
      if (count > announced.orElse(maxBytes)) {
        throw announced.isPresent() ? wrongLength() : tooLarge(maxBytes);
      }
      hash.ifPresent(h -> h.update(to, offset, n));
      return n;
    }

    private int receive(byte[] to, int offset, int max) {
      try {
        return in.read(to, offset, max);
      } catch (IOException e) {
        throw e.getCause() instanceof TimeoutException
            ? S3Error.REQUEST_TIMEOUT.because("the client has stopped sending the body")
            : S3Error.INCOMPLETE_BODY.because("the connection ended within the body");
      }
    }

    void verify() {
      if (!hasEnded || count != announced.orElse(count)) {
        throw wrongLength();
      }
      if (hash.filter(h -> !HexFormat.of().formatHex(h.finish()).equalsIgnoreCase(payloadHash))
          .isPresent()) {
        throw S3Error.CONTENT_SHA256_MISMATCH.because(
            "the body does not have the hash in " + HASH_HEADER);
      }
    }

    private S3Exception wrongLength() {
      return S3Error.INCOMPLETE_BODY.because("the body does not have the announced length");
    }
  }
}
