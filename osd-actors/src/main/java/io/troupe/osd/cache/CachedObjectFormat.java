package io.troupe.osd.cache;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.troupe.actors.cache.CacheSafetyRule;
import io.troupe.actors.cache.ObjectVersion;
import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.id.VolumeId;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * The file of a cached object. Its name describes the entry, so the cache needs no index on disk.
 *
 * <pre>
 *   name     1_VOLUME_INODE_SNAPSHOT_OBJECT_STORE_DIGEST-HIGH_DIGEST-LOW_LENGTH
 *   content  | the object's bytes | for each 4 KiB of them: CRC32C xor the CRC32C of the name (i32) |
 * </pre>
 *
 * The name begins with the format number. It is part of each checksum, so a block of another file
 * does not verify.
 */
final class CachedObjectFormat {
  static final int BLOCK = 4096;
  private static final String FORMAT = "1";
  private static final int NAME_FIELDS = 9;

  /** Reads exactly a range of an object's file. */
  interface RangeReader {
    void read(long position, MemorySegment into) throws IOException;
  }

  private CachedObjectFormat() {}

  static String name(CachedObject entry) {
    CacheKey key = entry.key();
    ObjectVersion version = entry.version();
    return String.join(
        "_",
        FORMAT,
        key.file().volume().toString(),
        Long.toString(key.file().inode()),
        Integer.toString(key.snapshot()),
        Long.toString(key.object()),
        entry.store().toString(),
        Long.toHexString(version.high()),
        Long.toHexString(version.low()),
        Integer.toString(version.lengthBytes()));
  }

  /** Returns the unpinned entry that a name describes; empty if it is not a name of this format. */
  static Optional<CachedObject> parse(String name) {
    String[] fields = name.split("_", -1);
    if (fields.length != NAME_FIELDS) {
      return Optional.empty();
    }
    try {
      return Optional.of(
              new CachedObject(
                  new CacheKey(
                      new FileId(VolumeId.of(fields[1]), Long.parseLong(fields[2])),
                      Integer.parseInt(fields[3]),
                      Long.parseLong(fields[4])),
                  new ObjectVersion(
                      Long.parseUnsignedLong(fields[6], 16),
                      Long.parseUnsignedLong(fields[7], 16),
                      Integer.parseInt(fields[8])),
                  OsdId.of(fields[5]),
                  0))
          .filter(entry -> name(entry).equals(name));
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  static int fileBytes(ObjectVersion version) {
    return version.lengthBytes() + Math.ceilDiv(version.lengthBytes(), BLOCK) * Integer.BYTES;
  }

  /** Returns the checksums that follow the object's bytes. */
  static ByteBuffer trailer(CachedObject entry, MemorySegment bytes) {
    CRC32C crc = new CRC32C();
    crc.update(name(entry).getBytes(UTF_8));
    int ofName = (int) crc.getValue();
    ByteBuffer in = bytes.asByteBuffer();
    ByteBuffer out = ByteBuffer.allocate(Math.ceilDiv(in.capacity(), BLOCK) * Integer.BYTES);
    for (int at = 0; at < in.capacity(); at += BLOCK) {
      crc.reset();
      crc.update(in.limit(Math.min(in.capacity(), at + BLOCK)).position(at));
      out.putInt((int) crc.getValue() ^ ofName);
    }
    return out.flip();
  }

  /**
   * Reads whole blocks into the scratch space, and returns the range.
   *
   * @throws IOException also if a block does not verify
   */
  static MemorySegment read(
      CachedObject entry,
      RangeReader file,
      int offset,
      int length,
      MemorySegment scratch,
      Set<CacheSafetyRule> rules)
      throws IOException {
    int objectBytes = entry.version().lengthBytes();
    int from = offset / BLOCK * BLOCK;
    MemorySegment blocks =
        scratch.asSlice(
            0, Math.min(objectBytes, Math.ceilDiv(offset + length, BLOCK) * BLOCK) - from);
    file.read(from, blocks);
    ByteBuffer computed = trailer(entry, blocks);
    ByteBuffer stored = ByteBuffer.allocate(computed.remaining());
    file.read(objectBytes + (long) (from / BLOCK) * Integer.BYTES, MemorySegment.ofBuffer(stored));
    if (!stored.equals(computed) && rules.contains(CacheSafetyRule.VERIFY_CACHED_BLOCKS)) {
      throw new IOException("a block fails its checksum");
    }
    return blocks.asSlice(offset - from, length);
  }
}
