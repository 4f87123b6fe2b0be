package io.troupe.lsm.table;

import io.troupe.lsm.Compression;

/** The table settings of a store with default options. A repair always uses them. */
public final class SstableDefaultSettings {
  public static final int BLOCK_BYTES = 4 << 10;
  public static final long TABLE_BYTES = 16L << 20;
  public static final int MAX_OPEN_TABLES = 256;

  /**
   * Compresses even the short-lived level 0: loading a million records was no slower, and the
   * result was a quarter smaller.
   */
  public static final Compression COMPRESSION = Compression.LZ4;

  private SstableDefaultSettings() {}
}
