package io.troupe.s3.store;

import io.troupe.s3.checksum.Checksum;
import io.troupe.s3.checksum.ChecksumAlgorithm;
import io.troupe.s3.checksum.ContentDigest;
import io.troupe.s3.protocol.ByteRange;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The parts of a completed multipart object. It omits the checksums if they would exceed the size
 * of an extended attribute.
 *
 * <pre>
 *   | format (u8) | checksum bytes (u8) | each part: size (u40) | checksum |
 * </pre>
 */
public record PartTable(List<Part> parts) {
  private static final byte FORMAT = 1;
  private static final int HEADER_BYTES = 2;
  private static final int SIZE_BYTES = 5;

  /** One part. */
  public record Part(ByteRange range, Optional<Checksum> checksum) {}

  static PartTable of(List<ContentDigest> contents) {
    List<Part> parts = new ArrayList<>();
    long offset = 0;
    for (ContentDigest content : contents) {
      parts.add(new Part(new ByteRange(offset, content.sizeBytes()), content.checksum()));
      offset += content.sizeBytes();
    }
    return new PartTable(parts);
  }

  /** Encodes the parts, with their checksums if the object has one. */
  byte[] encode(boolean hasChecksums) {
    int length = hasChecksums ? parts.getFirst().checksum().orElseThrow().bytes().length : 0;
    int stored =
        HEADER_BYTES + parts.size() * (SIZE_BYTES + length) <= Xattrs.MAX_VALUE_BYTES ? length : 0;
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + parts.size() * (SIZE_BYTES + stored));
    out.put(FORMAT).put((byte) stored);
    for (Part part : parts) {
      out.put((byte) (part.range().length() >>> Integer.SIZE)).putInt((int) part.range().length());
      if (stored > 0) {
        out.put(part.checksum().orElseThrow().bytes());
      }
    }
    return out.array();
  }

  /** Returns empty unless the bytes describe an object of this size. */
  static Optional<PartTable> decode(
      byte[] bytes, long sizeBytes, Optional<ChecksumAlgorithm> algorithm) {
    if (bytes.length <= HEADER_BYTES || bytes[0] != FORMAT || bytes[1] < 0) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(bytes).position(HEADER_BYTES);
    byte[] checksum = new byte[bytes[1]];
    List<Part> parts = new ArrayList<>();
    long offset = 0;
    while (in.remaining() >= SIZE_BYTES + checksum.length) {
      long length =
          Byte.toUnsignedLong(in.get()) << Integer.SIZE | Integer.toUnsignedLong(in.getInt());
      in.get(checksum);
      parts.add(
          new Part(
              new ByteRange(offset, length),
              algorithm.filter(_ -> checksum.length > 0).map(a -> Checksum.of(a, checksum))));
      offset += length;
    }
    return offset == sizeBytes && !in.hasRemaining()
        ? Optional.of(new PartTable(parts))
        : Optional.empty();
  }
}
