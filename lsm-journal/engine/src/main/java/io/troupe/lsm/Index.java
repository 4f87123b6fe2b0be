package io.troupe.lsm;

/**
 * One ordered key space of a store, like a column family. Obtained from {@link Store#index} and
 * valid while that store is open.
 *
 * @param name the name that callers use, 1 to 255 bytes in UTF-8
 * @param id the identifier on disk, meaningful only within one store
 */
public record Index(String name, int id) {}
