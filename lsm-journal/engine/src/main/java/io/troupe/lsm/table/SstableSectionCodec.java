package io.troupe.lsm.table;

import io.airlift.compress.v3.Compressor;
import io.airlift.compress.v3.Decompressor;
import io.airlift.compress.v3.MalformedInputException;
import io.airlift.compress.v3.lz4.Lz4Compressor;
import io.airlift.compress.v3.lz4.Lz4Decompressor;
import io.airlift.compress.v3.zstd.ZstdCompressor;
import io.airlift.compress.v3.zstd.ZstdDecompressor;
import io.troupe.lsm.Compression;
import io.troupe.lsm.CorruptionException;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes table sections: compression, trailer and checksum (see {@link
 * SstableFormat}). Reuses its compressors and buffers. Not thread-safe.
 */
final class SstableSectionCodec {

  /**
   * A body is stored compressed only if it shrinks by this fraction, because plain ones read
   * faster.
   */
  private static final int MIN_SAVING_DIVISOR = 8;

  /** Larger buffers are not kept for reuse. */
  private static final int MAX_RETAINED_BYTES = 1 << 18;

  private final CRC32C crc = new CRC32C();
  private final ByteBuffer location = ByteBuffer.allocate(16);
  private @Nullable Compressor lz4;
  private @Nullable Compressor zstd;
  private @Nullable Decompressor lz4Decompressor;
  private @Nullable Decompressor zstdDecompressor;
  private byte[] section = new byte[0];
  private ByteBuffer input = NativeMemoryAllocator.buffer(8 << 10);

  /** Encodes a body as the section for a file offset. The result is valid until the next call. */
  ByteBuffer encode(
      byte[] body, int length, Compression compression, long fileNumber, long offset) {
    Compressor compressor = compressor(compression);
    int bound = compressor == null ? length : compressor.maxCompressedLength(length);
    byte[] target = section(bound + SstableFormat.TRAILER_BYTES);
    int stored = length;
    if (compressor != null) {
      stored = compressor.compress(body, 0, length, target, 0, bound);
    }
    boolean compressed = compressor != null && stored <= length - length / MIN_SAVING_DIVISOR;
    if (!compressed) {
      System.arraycopy(body, 0, target, 0, length);
      stored = length;
    }
    ByteBuffer bytes = ByteBuffer.wrap(target);
    bytes.position(stored).putInt(length);
    bytes.put(SstableFormat.number(compressed ? compression : Compression.NONE));
    crc.reset();
    crc.update(target, 0, bytes.position());
    return bytes.putInt(checksum(fileNumber, offset)).flip();
  }

  /** Returns a buffer to read a section into, valid until the next call. */
  ByteBuffer input(int length) {
    if (length > MAX_RETAINED_BYTES) {
      return NativeMemoryAllocator.buffer(length);
    }
    if (input.capacity() < length) {
      input = NativeMemoryAllocator.buffer(Math.min(MAX_RETAINED_BYTES, 2 * length));
    }
    return input.clear().limit(length);
  }

  /**
   * Checks a section, from position to limit, and returns the length of its body.
   *
   * @throws CorruptionException when it does not verify
   */
  int verify(ByteBuffer bytes, String file, long fileNumber, long offset)
      throws CorruptionException {
    int from = bytes.position();
    int end = bytes.limit() - SstableFormat.CRC_BYTES;
    if (end - from < SstableFormat.TRAILER_BYTES - SstableFormat.CRC_BYTES) {
      throw new CorruptionException(
          file, offset, "a table section is too short: " + bytes.remaining() + " bytes");
    }
    crc.reset();
    crc.update(bytes.limit(end));
    bytes.limit(end + SstableFormat.CRC_BYTES).position(from);
    if (bytes.getInt(end) != checksum(fileNumber, offset)) {
      throw new CorruptionException(file, offset, "the checksum of a section does not match");
    }
    int length = bytes.getInt(end - 5);
    if (length < 0) {
      throw new CorruptionException(
          file, offset, "a table section has an invalid length of " + length + " bytes");
    }
    return length;
  }

  /** Decompresses a verified section into memory of exactly the body's length. */
  void decode(ByteBuffer bytes, MemorySegment body, String file, long offset)
      throws CorruptionException {
    int storedBytes = bytes.remaining() - SstableFormat.TRAILER_BYTES;
    Compression compression =
        SstableFormat.compression(bytes.get(bytes.position() + storedBytes + 4), file, offset);
    MemorySegment stored = MemorySegment.ofBuffer(bytes).asSlice(0, storedBytes);
    if (compression == Compression.NONE) {
      if (storedBytes != body.byteSize()) {
        throw new CorruptionException(
            file, offset, "an uncompressed table section has the wrong length");
      }
      body.copyFrom(stored);
      return;
    }
    int length;
    try {
      length = decompressor(compression).decompress(stored, body);
    } catch (MalformedInputException | IllegalArgumentException e) {
      throw new CorruptionException(file, offset, "a table section cannot be decompressed: " + e);
    }
    if (length != body.byteSize()) {
      throw new CorruptionException(
          file, offset, "a table section decompresses to the wrong length of " + length + " bytes");
    }
  }

  private int checksum(long fileNumber, long offset) {
    crc.update(location.clear().putLong(fileNumber).putLong(offset).flip());
    return (int) crc.getValue();
  }

  private byte[] section(int bytes) {
    if (section.length < bytes || section.length > Math.max(MAX_RETAINED_BYTES, 2 * bytes)) {
      section = new byte[bytes];
    }
    return section;
  }

  private @Nullable Compressor compressor(Compression compression) {
    return switch (compression) {
      case NONE -> null;
      case LZ4 -> {
        Compressor known = lz4;
        if (known == null) {
          known = Lz4Compressor.create();
          lz4 = known;
        }
        yield known;
      }
      case ZSTD -> {
        Compressor known = zstd;
        if (known == null) {
          known = ZstdCompressor.create();
          zstd = known;
        }
        yield known;
      }
    };
  }

  private Decompressor decompressor(Compression compression) {
    return switch (compression) {
      case NONE -> throw new IllegalArgumentException("nothing to decompress");
      case LZ4 -> {
        Decompressor known = lz4Decompressor;
        if (known == null) {
          known = Lz4Decompressor.create();
          lz4Decompressor = known;
        }
        yield known;
      }
      case ZSTD -> {
        Decompressor known = zstdDecompressor;
        if (known == null) {
          known = ZstdDecompressor.create();
          zstdDecompressor = known;
        }
        yield known;
      }
    };
  }
}
