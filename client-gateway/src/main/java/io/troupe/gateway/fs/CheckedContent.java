package io.troupe.gateway.fs;

/**
 * The result of verifying all replicas of a file's data.
 *
 * @param bytes the bytes read from each replica
 * @param mended the number of damaged ranges that were repaired during the check, in any file
 * @param damagedObjects the number of objects without an intact replica
 * @param notCompared the number of ranges of which a replica could not be read or repaired
 */
public record CheckedContent(long bytes, long mended, long damagedObjects, long notCompared) {
  public static final CheckedContent NOTHING = new CheckedContent(0, 0, 0, 0);

  public CheckedContent and(CheckedContent other) {
    return new CheckedContent(
        bytes + other.bytes,
        mended + other.mended,
        damagedObjects + other.damagedObjects,
        notCompared + other.notCompared);
  }
}
