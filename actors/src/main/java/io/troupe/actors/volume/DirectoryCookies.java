package io.troupe.actors.volume;

import io.troupe.actors.fs.Name;

/**
 * The positions of names in a directory. A cookie is 55 bits of the name's hash, then an ordinal
 * among the directory's names with that hash. Cookies are keys on the MRC's disk, so the function
 * must never change.
 */
public final class DirectoryCookies {
  /** The highest ordinal. */
  public static final int MAX_ORDINAL = 255;

  private static final long HASH_MASK = (1L << 55) - 1;

  private DirectoryCookies() {}

  /** The cookie of a name if no other name in its directory has the same hash. At least 256. */
  public static long first(Name name) {
    long h = 0xcbf29ce484222325L;
    for (byte b : name.bytes()) {
      h = (h ^ (b & 0xff)) * 0x100000001b3L;
    }
    // FNV alone leaves the upper bits of short names alike, and those order the directory.
    h = (h ^ (h >>> 32)) * 0x9e3779b97f4a7c15L;
    h = (h ^ (h >>> 29)) & HASH_MASK;
    return Math.max(h, 1) << 8;
  }
}
