package io.troupe.actors.stream;

/**
 * Encodes a file position as one number that an OSD can compare without knowing the object size:
 * the object number in the upper 43 bits, and the offset in the lower 21. The end of an object and
 * the start of the next are the same position with two encodings.
 */
public final class PackedFileOffsetCodec {
  private static final int OFFSET_BITS = 21;
  private static final int OFFSET_MASK = (1 << OFFSET_BITS) - 1;

  private PackedFileOffsetCodec() {}

  public static long of(long object, int offsetInObject) {
    return object << OFFSET_BITS | offsetInObject;
  }

  public static long object(long position) {
    return position >>> OFFSET_BITS;
  }

  /** Converts a position to a byte offset in the file. */
  public static long offset(long position, int objectSizeBytes) {
    return object(position) * objectSizeBytes + (position & OFFSET_MASK);
  }

  /**
   * Converts a file offset to a position. An object boundary becomes the start of the next object.
   */
  public static long ofOffset(long offset, int objectSizeBytes) {
    return of(offset / objectSizeBytes, (int) (offset % objectSizeBytes));
  }
}
