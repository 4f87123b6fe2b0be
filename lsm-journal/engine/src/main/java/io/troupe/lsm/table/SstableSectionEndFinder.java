package io.troupe.lsm.table;

import io.troupe.lsm.CorruptionException;
import java.nio.ByteBuffer;

/**
 * Finds the end of a section without an index, by searching for a trailer with a matching checksum.
 * The checksum covers the file number and offset, so misplaced bytes cannot match. The total work
 * is bounded. Not thread-safe.
 */
final class SstableSectionEndFinder {

  /** The search budget, a few seconds of work. */
  private static final long MAX_BYTES = 4L << 30;

  /** A body has one entry of 16 MiB at most, or many small ones. */
  private static final int MAX_BODY_BYTES = 64 << 20;

  private final String file;
  private final long number;
  private final SstableSectionCodec codec;
  private long remainingBudget = MAX_BYTES;

  SstableSectionEndFinder(String file, long number, SstableSectionCodec codec) {
    this.file = file;
    this.number = number;
    this.codec = codec;
  }

  /**
   * Returns the length of the section that starts at a position, or 0 if none does.
   *
   * @param bytes a region of the file, from position 0 to the limit
   * @param from the section's start in the region
   * @param offset the section's start in the file
   */
  int lengthAt(ByteBuffer bytes, int from, long offset) {
    for (int end = from + SstableFormat.TRAILER_BYTES;
        end <= bytes.limit() && remainingBudget > 0;
        end++) {
      remainingBudget--;
      int compression = bytes.get(end - SstableFormat.CRC_BYTES - 1);
      if (compression < 0 || compression > 2) {
        continue;
      }
      int stored = end - from - SstableFormat.TRAILER_BYTES;
      int body = bytes.getInt(end - SstableFormat.TRAILER_BYTES);
      boolean isPlausible =
          compression == 0 ? body == stored : body > stored && body < MAX_BODY_BYTES;
      if (isPlausible) {
        remainingBudget -= stored;
        if (verifies(bytes.duplicate().position(from).limit(end), offset)) {
          return end - from;
        }
      }
    }
    return 0;
  }

  /** Whether the buffer's remaining bytes are a valid section. */
  boolean verifies(ByteBuffer section, long offset) {
    try {
      codec.verify(section, file, number, offset);
      return true;
    } catch (CorruptionException e) {
      return false; // those bytes only looked like a trailer
    }
  }
}
