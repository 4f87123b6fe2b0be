package io.troupe.lsm.range;

/**
 * Deletes all older versions of the keys in a range.
 *
 * @param from the inclusive start key
 * @param to the exclusive end key, greater than {@code from}
 * @param sequence the sequence number of the deleting batch
 */
public record RangeTombstone(byte[] from, byte[] to, long sequence) {}
