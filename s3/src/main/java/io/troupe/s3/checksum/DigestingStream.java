package io.troupe.s3.checksum;

import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.Optional;
import java.util.OptionalLong;

/** Computes a {@link ContentDigest} of the bytes that pass through it. */
public final class DigestingStream extends InputStream {
  /** Compares a digest with the sender's claims, and throws if they differ. */
  public interface Verifier {
    void verify(ContentDigest digest);
  }

  private final InputStream in;
  private final OptionalLong length;
  private final Optional<ChecksumAlgorithm> algorithm;
  private final Verifier verifier;
  private final Hasher md5 = ChecksumAlgorithm.MD5.newHasher();
  private final Optional<Hasher> checksum;
  private long sizeBytes;

  /**
   * Wraps a stream.
   *
   * @param length if present, the stream must never return more
   */
  public DigestingStream(
      InputStream in,
      OptionalLong length,
      Optional<ChecksumAlgorithm> algorithm,
      Verifier verifier) {
    this.in = in;
    this.length = length;
    this.algorithm = algorithm;
    this.verifier = verifier;
    this.checksum = algorithm.map(ChecksumAlgorithm::newHasher);
  }

  public OptionalLong length() {
    return length;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return readNBytes(one, 0, 1) == 0 ? -1 : one[0] & 0xff;
  }

  @Override
  public int read(byte[] to, int offset, int max) throws IOException {
    int n = in.read(to, offset, max);
    if (n > 0) {
      sizeBytes += n;
      md5.update(to, offset, n);
      checksum.ifPresent(hasher -> hasher.update(to, offset, n));
    }
    return n;
  }

  /** Verifies and returns the digest. Call it once, at the end of the stream. */
  public ContentDigest finish() {
    ContentDigest digest =
        new ContentDigest(
            sizeBytes,
            HexFormat.of().formatHex(md5.finish()),
            algorithm.map(a -> Checksum.of(a, checksum.orElseThrow().finish())));
    verifier.verify(digest);
    return digest;
  }
}
