package io.troupe.gateway.fs;

/**
 * What a file's content is like on all OSDs that have it.
 *
 * @param bytes that were read of each copy
 * @param mended places of which a copy was damaged, and is right again; of all files meanwhile
 * @param damagedObjects that no copy has any more
 * @param notCompared places of which a copy could not be read, or not be mended
 */
public record CheckedContent(long bytes, long mended, long damagedObjects, long notCompared) {
  public static final CheckedContent NOTHING = new CheckedContent(0, 0, 0);

  /** Of content whose copies were all compared. */
  public CheckedContent(long bytes, long mended, long damagedObjects) {
    this(bytes, mended, damagedObjects, 0);
  }

  public CheckedContent and(CheckedContent other) {
    return new CheckedContent(
        bytes + other.bytes,
        mended + other.mended,
        damagedObjects + other.damagedObjects,
        notCompared + other.notCompared);
  }
}
