package io.troupe.lsm;

/**
 * A value with its sequence number, for compare-and-set with {@link WriteBatch#expect}.
 *
 * @param value the value; do not modify it
 * @param sequence sequence number of the commit that wrote the value, at least 1
 */
public record Versioned(byte[] value, long sequence) {}
