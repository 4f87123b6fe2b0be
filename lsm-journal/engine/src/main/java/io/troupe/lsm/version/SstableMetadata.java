package io.troupe.lsm.version;

import java.util.Arrays;

/**
 * A table's entry in the manifest.
 *
 * @param number the file number
 * @param index id of the table's index
 * @param bytes the file size
 * @param entries number of versions
 * @param tombstones number of those that are tombstones
 * @param ranges number of range tombstones, which do not count as entries
 * @param lowestSequence lowest sequence number of any entry or range tombstone
 * @param highestSequence highest sequence number of any entry or range tombstone
 * @param smallest the first key, or the start of the first range tombstone
 * @param largest the last key, or the end of the last range tombstone
 * @param openEnd whether {@code largest} is the exclusive end of a range tombstone
 */
public record SstableMetadata(
    long number,
    int index,
    long bytes,
    long entries,
    long tombstones,
    long ranges,
    long lowestSequence,
    long highestSequence,
    byte[] smallest,
    byte[] largest,
    boolean openEnd) {

  /** Whether the table's whole key range lies below the key. */
  public boolean endsBefore(byte[] key) {
    return endsBefore(key, key.length);
  }

  /** Like {@link #endsBefore(byte[])}, for the first {@code length} bytes of the array. */
  public boolean endsBefore(byte[] key, int length) {
    int order = Arrays.compareUnsigned(largest, 0, largest.length, key, 0, length);
    return order < 0 || (order == 0 && openEnd);
  }

  /** Whether the key lies within the bounds of the table. */
  public boolean covers(byte[] key) {
    return covers(key, key.length);
  }

  /** Like {@link #covers(byte[])}, for the first {@code length} bytes of the array. */
  public boolean covers(byte[] key, int length) {
    return Arrays.compareUnsigned(smallest, 0, smallest.length, key, 0, length) <= 0
        && !endsBefore(key, length);
  }

  /** Returns the key range of the entries and range tombstones. */
  public SstableKeyRange span() {
    return new SstableKeyRange(smallest, largest, openEnd);
  }
}
