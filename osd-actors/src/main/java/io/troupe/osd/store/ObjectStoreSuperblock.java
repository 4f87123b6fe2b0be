package io.troupe.osd.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import java.util.zip.CRC32C;

/**
 * A file next to the segments, by which a store detects a foreign, empty or outdated index.
 *
 * <pre>
 *   | format (u8) | store uuid (16) | replaced uuid (16) | generation (i64) | marks | crc32c |
 * </pre>
 *
 * @param store the random UUID of the index
 * @param replaced the UUID of the previous index, which was lost
 * @param generation the index has durably reached this generation or the next
 * @param marks the inodes that may have objects
 */
record ObjectStoreSuperblock(
    UUID store, UUID replaced, long generation, InodeHighWaterMarks marks) {
  static final String NOTE = "index";

  private static final byte FORMAT = 1;
  private static final int FIXED_BYTES = 45;

  /**
   * Returns empty if the file is missing, as in a store of an older release.
   *
   * @throws IOException if it is damaged, which leaves the matching index unknown
   */
  static Optional<ObjectStoreSuperblock> read(SegmentDisk disk) throws IOException {
    Optional<byte[]> found = disk.readNote(NOTE);
    return found.isEmpty() ? Optional.empty() : Optional.of(decode(found.get()));
  }

  private static ObjectStoreSuperblock decode(byte[] note) throws IOException {
    ByteBuffer in = ByteBuffer.wrap(note);
    int end = note.length - Integer.BYTES;
    if (end < FIXED_BYTES - Integer.BYTES || in.getInt(end) != checksum(note, end)) {
      throw new IOException(
          "the file \""
              + NOTE
              + "\" beside the segments is damaged; remove it if the object index (lsm) and the"
              + " segments (objects) are those that belong together");
    }
    byte format = in.get();
    if (format != FORMAT) {
      throw new IOException(
          "the file \"" + NOTE + "\" beside the segments has unsupported format " + format);
    }
    UUID store = new UUID(in.getLong(), in.getLong());
    UUID replaced = new UUID(in.getLong(), in.getLong());
    return new ObjectStoreSuperblock(store, replaced, in.getLong(), InodeHighWaterMarks.decode(in));
  }

  void write(SegmentDisk disk) throws IOException {
    ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + marks.bytes()).put(FORMAT);
    out.putLong(store.getMostSignificantBits()).putLong(store.getLeastSignificantBits());
    out.putLong(replaced.getMostSignificantBits()).putLong(replaced.getLeastSignificantBits());
    marks.encode(out.putLong(generation));
    out.putInt(checksum(out.array(), out.position()));
    disk.writeNote(NOTE, out.array());
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }
}
