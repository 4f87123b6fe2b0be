package io.troupe.osd.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;

/**
 * The file "stopped", which a clean shutdown leaves next to the segments. It names the incarnation
 * whose acknowledged writes are all durable.
 *
 * <pre>
 *   0                 8        12
 *   | incarnation i64 | crc32c |
 * </pre>
 *
 * <p>The next start consumes it, because it does not cover later writes.
 */
record CleanShutdownMarker(SegmentDisk disk) {
  private static final String NOTE = "stopped";
  private static final int BYTES = 12;

  /** Reads and durably removes the marker, before the first write. Returns empty after a crash. */
  OptionalLong take() throws IOException {
    Optional<byte[]> note = disk.readNote(NOTE);
    disk.removeNote(NOTE);
    if (note.isEmpty() || note.get().length != BYTES) {
      return OptionalLong.empty();
    }
    ByteBuffer found = ByteBuffer.wrap(note.get());
    return found.getInt(8) == checksum(found)
        ? OptionalLong.of(found.getLong(0))
        : OptionalLong.empty();
  }

  /** Records that all writes acknowledged in this incarnation are durable. */
  void write(long incarnation) throws IOException {
    ByteBuffer mark = ByteBuffer.allocate(BYTES).putLong(0, incarnation);
    disk.writeNote(NOTE, mark.putInt(8, checksum(mark)).array());
  }

  private static int checksum(ByteBuffer mark) {
    CRC32C crc = new CRC32C();
    crc.update(mark.slice(0, 8));
    return (int) crc.getValue();
  }
}
