package io.troupe.osd.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;

/**
 * Numbers the starts of a store, in the file "starts" next to the segments.
 *
 * <pre>
 *   0                     8        12
 *   | number of start i64 | crc32c |
 * </pre>
 *
 * <p>The number is at least the minute of the start, so that a cloned or restored disk does not
 * repeat the numbers of its original.
 */
record StoreStartCounter(SegmentDisk disk) {
  /** 2026-01-01, in seconds since 1970. */
  private static final long ORIGIN = 1_767_225_600;

  /**
   * Added to the clock if the file is damaged. Neither clock steps nor frequent restarts reach this
   * far.
   */
  private static final long SAFETY_MARGIN_MINUTES = TimeUnit.DAYS.toMinutes(7);

  /** Leaves numbers for a million more starts, however wrong the clock is. */
  private static final long MAX_MINUTE = WriteSequenceNumberGenerator.MAX_STARTS - (1 << 20);

  private static final String NOTE = "starts";
  private static final int BYTES = 12;

  private static long minute(long nowSeconds) {
    return Math.clamp(TimeUnit.SECONDS.toMinutes(nowSeconds - ORIGIN), 0, MAX_MINUTE);
  }

  /** The number of the last start; 0 before the first. */
  long last(long nowSeconds) throws IOException {
    Optional<byte[]> note = disk.readNote(NOTE);
    if (note.isEmpty()) {
      return 0;
    }
    ByteBuffer found = ByteBuffer.wrap(note.get());
    boolean isSound = found.capacity() == BYTES && found.getInt(8) == checksum(found);
    return isSound ? found.getLong(0) : minute(nowSeconds) + SAFETY_MARGIN_MINUTES;
  }

  /**
   * Records a new start.
   *
   * @return its number, which is higher than the last one
   * @throws IOException if it cannot be recorded, for example on a full disk
   */
  long begin(long last, long nowSeconds) throws IOException {
    long number = Math.max(last + 1, minute(nowSeconds));
    ByteBuffer note = ByteBuffer.allocate(BYTES).putLong(0, number);
    disk.writeNote(NOTE, note.putInt(8, checksum(note)).array());
    return number;
  }

  private static int checksum(ByteBuffer note) {
    CRC32C crc = new CRC32C();
    crc.update(note.slice(0, 8));
    return (int) crc.getValue();
  }
}
