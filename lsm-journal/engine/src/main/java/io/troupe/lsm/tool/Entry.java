package io.troupe.lsm.tool;

/**
 * A raw entry listed by {@link Dump}.
 *
 * @param file the table or log segment
 * @param kind {@code put}, {@code delete}, {@code add} (counter increment), {@code delete-range}
 *     (the value is the exclusive end key) or {@code declare} (the key is the index name)
 */
public record Entry(
    String file, String index, byte[] key, long sequence, String kind, byte[] value) {}
