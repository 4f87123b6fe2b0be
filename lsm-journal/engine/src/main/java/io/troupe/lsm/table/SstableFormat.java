package io.troupe.lsm.table;

import io.troupe.lsm.Compression;
import io.troupe.lsm.CorruptionException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * The layout of a table, {@code <file number in 16 hex digits>.sst}. Fixed-size numbers are
 * big-endian. Varints have seven bits per byte, least significant first, with the top bit as
 * continuation flag.
 *
 * <pre>
 * file:     | data block | … | filter | index block | data block | … | filter | index block | ranges | fence | footer |
 *             '------------- a part ------------'
 *
 * section:  | body, compressed or not | length of the body u32 | compression u8 | crc32c |
 *
 * block:    | entry | entry | … | offset of each entry u16 or u32 … | tag of each entry u8 … | trailer u32 |
 * entry:    | shared varint | rest varint | value length varint | tag varint | rest of the key | value |
 *
 * filter:   | lines of 512 bits … |
 *
 * ranges:   | count u32 | range: key length u16, from | key length u16, to | sequence u64 | … |
 *
 * fence:    | count u32 | part: filter offset u64, filter length u32, index offset u64, index length u32,
 *                               last sequence u64, key length u16, last key | … |
 *
 * footer:   0            4         8             16      20       24        32           40
 *           | magic TRST | version | file number | index | ranges | entries | tombstones | fence offset
 *           48             52              60              64       72        80      84
 *           | fence length | ranges offset | ranges length | lowest | highest | zero  | crc32c of all before |   88 bytes
 *                                                             sequence number
 * </pre>
 *
 * <p>Everything except the footer is a section: data blocks, filters, index blocks, range
 * tombstones and the fence. Stored section lengths include the 9-byte trailer. The checksum covers
 * the stored bytes, the file number and the offset (u64 each), so a misplaced section fails
 * verification.
 *
 * <p>Entries are ordered by ascending key, then descending sequence number. Every 16th is a restart
 * entry with a full key. The others share exactly {@code shared} bytes with the preceding restart
 * entry, so each can be decoded without those in between. The varint after the value length is
 * {@code sequence << 2 | kind} in a restart entry, and otherwise {@code zigzag(sequence - restart
 * sequence) << 2 | kind}.
 *
 * <p>A block's trailer holds the entry count. Its top bit marks four-byte offsets, and the next bit
 * marks hash tags: one byte of each key's hash, which lets a point lookup skip other entries. Only
 * data blocks have hash tags.
 *
 * <p>An index block has one entry per data block of its part. The entry's key and sequence number
 * are at or after the data block's last version and before the next block's first; its value is the
 * block's offset and length as varints. The fence has the same information per part, and is the
 * only index that stays in memory while the table is open. A part's filter contains all of its
 * keys.
 *
 * <p>A table with only range tombstones has no parts.
 */
public final class SstableFormat {

  static final int FOOTER_BYTES = 88;
  static final int CRC_BYTES = 4;

  /** Size of a section's trailer. */
  static final int TRAILER_BYTES = 9;

  /** Number of entries from one restart entry to the next. */
  static final int RESTART_INTERVAL = 16;

  /** Masks for a block's trailer: four-byte offsets, hash tags and entry count. */
  static final int BLOCK_WIDE = 1 << 31;

  static final int BLOCK_TAGGED = 1 << 30;
  static final int BLOCK_COUNT = BLOCK_TAGGED - 1;

  /** Minimum number of bytes after a block's last entry. */
  static final int BLOCK_TRAILER_BYTES = 6;

  private static final int MAGIC = 0x54525354; // TRST
  private static final int VERSION = 3;
  private static final String SUFFIX = ".sst";

  /** Compression by on-disk code, independent of the enum's order. */
  private static final Compression[] COMPRESSIONS = {
    Compression.NONE, Compression.LZ4, Compression.ZSTD
  };

  private SstableFormat() {}

  /** Returns the hash byte stored in data blocks. Other bytes select the filter bits. */
  static byte tag(long hash) {
    return (byte) (hash >>> 56);
  }

  record Footer(
      long fileNumber,
      int index,
      int ranges,
      long entries,
      long tombstones,
      long fenceOffset,
      int fenceLength,
      long rangesOffset,
      int rangesLength,
      long lowestSequence,
      long highestSequence) {}

  /** The name of a table's file. */
  public static String fileName(long number) {
    return HexFormat.of().toHexDigits(number) + SUFFIX;
  }

  /** The number of a table by its file name; none for other files. */
  public static Optional<Long> number(String fileName) {
    if (!fileName.endsWith(SUFFIX)) {
      return Optional.empty();
    }
    String digits = fileName.substring(0, fileName.length() - SUFFIX.length());
    return digits.matches("[0-9a-f]{16}")
        ? Optional.of(Long.parseUnsignedLong(digits, 16))
        : Optional.empty();
  }

  static byte number(Compression compression) {
    return switch (compression) {
      case NONE -> 0;
      case LZ4 -> 1;
      case ZSTD -> 2;
    };
  }

  static Compression compression(byte number, String file, long offset) throws CorruptionException {
    if (number < 0 || number >= COMPRESSIONS.length) {
      throw new CorruptionException(file, offset, "unknown compression " + number);
    }
    return COMPRESSIONS[number];
  }

  static ByteBuffer encode(Footer footer) {
    ByteBuffer bytes = ByteBuffer.allocate(FOOTER_BYTES);
    bytes.putInt(MAGIC).putInt(VERSION).putLong(footer.fileNumber());
    bytes.putInt(footer.index()).putInt(footer.ranges());
    bytes.putLong(footer.entries()).putLong(footer.tombstones());
    bytes.putLong(footer.fenceOffset()).putInt(footer.fenceLength());
    bytes.putLong(footer.rangesOffset()).putInt(footer.rangesLength());
    bytes.putLong(footer.lowestSequence()).putLong(footer.highestSequence()).putInt(0);
    var crc = new CRC32C();
    crc.update(bytes.array(), 0, bytes.position());
    return bytes.putInt((int) crc.getValue()).flip();
  }

  static Footer decodeFooter(String file, long offset, ByteBuffer bytes)
      throws CorruptionException {
    if (bytes.limit() != FOOTER_BYTES || bytes.getInt(0) != MAGIC) {
      throw new CorruptionException(file, Math.max(0, offset), "no table footer");
    }
    var crc = new CRC32C();
    crc.update(bytes.slice(0, FOOTER_BYTES - CRC_BYTES));
    String broken =
        (int) crc.getValue() == bytes.getInt(FOOTER_BYTES - CRC_BYTES)
            ? ""
            : "the checksum of the footer does not match";
    if (bytes.getInt(4) != VERSION) {
      throw new CorruptionException(
          file,
          offset + 4,
          broken
              + (broken.isEmpty() ? "" : ", ")
              + "format version "
              + bytes.getInt(4)
              + ", but this release reads only version "
              + VERSION);
    }
    if (!broken.isEmpty()) {
      throw new CorruptionException(file, offset, broken);
    }
    return new Footer(
        bytes.getLong(8),
        bytes.getInt(16),
        bytes.getInt(20),
        bytes.getLong(24),
        bytes.getLong(32),
        bytes.getLong(40),
        bytes.getInt(48),
        bytes.getLong(52),
        bytes.getInt(60),
        bytes.getLong(64),
        bytes.getLong(72));
  }
}
