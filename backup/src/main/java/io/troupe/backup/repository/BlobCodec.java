package io.troupe.backup.repository;

import io.airlift.compress.v3.MalformedInputException;
import io.airlift.compress.v3.zstd.ZstdCompressor;
import io.airlift.compress.v3.zstd.ZstdDecompressor;
import java.util.Arrays;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Converts between a blob's content and its stored form. Thread-safe.
 *
 * <pre>
 *   | method (1 byte: 0 raw, 1 zstd) | payload |     encrypted as a whole if the repository has a key
 * </pre>
 */
public final class BlobCodec {
  private static final byte RAW = 0;
  private static final byte ZSTD = 1;

  /** Shorter content does not make up for the frame's header. */
  private static final int MIN_COMPRESSED_BYTES = 64;

  private final Optional<AesGcm> cipher;
  private final Queue<byte[]> idleBuffers = new ConcurrentLinkedQueue<>();

  BlobCodec(Optional<AesGcm> cipher) {
    this.cipher = cipher;
  }

  public byte[] encode(byte[] content) {
    ZstdCompressor zstd = ZstdCompressor.create();
    int capacity = 1 + zstd.maxCompressedLength(content.length);
    byte[] framed =
        Optional.ofNullable(idleBuffers.poll())
            .filter(idle -> idle.length >= capacity)
            .orElseGet(() -> new byte[capacity]);
    int length =
        content.length < MIN_COMPRESSED_BYTES
            ? content.length
            : zstd.compress(content, 0, content.length, framed, 1, framed.length - 1);
    if (length < content.length) {
      framed[0] = ZSTD;
    } else {
      framed[0] = RAW;
      length = content.length;
      System.arraycopy(content, 0, framed, 1, length);
    }
    byte[] stored =
        cipher.isPresent()
            ? cipher.get().encrypt(framed, 1 + length)
            : Arrays.copyOf(framed, 1 + length);
    idleBuffers.add(framed);
    return stored;
  }

  /**
   * Returns the content, or empty if the stored form is damaged. The caller must check the
   * content's hash.
   */
  Optional<byte[]> decode(byte[] stored, int offset, int length, int contentBytes) {
    return cipher.isPresent()
        ? cipher
            .get()
            .decrypt(stored, offset, length)
            .flatMap(framed -> decompress(framed, 0, framed.length, contentBytes))
        : decompress(stored, offset, length, contentBytes);
  }

  private static Optional<byte[]> decompress(
      byte[] framed, int offset, int length, int contentBytes) {
    if (length > 0 && framed[offset] == RAW) {
      return Optional.of(Arrays.copyOfRange(framed, offset + 1, offset + length));
    }
    if (length == 0 || framed[offset] != ZSTD) {
      return Optional.empty();
    }
    try {
      byte[] content = new byte[contentBytes];
      return ZstdDecompressor.create()
                  .decompress(framed, offset + 1, length - 1, content, 0, contentBytes)
              == contentBytes
          ? Optional.of(content)
          : Optional.empty();
    } catch (MalformedInputException | IllegalArgumentException | IndexOutOfBoundsException e) {
      return Optional.empty();
    }
  }
}
