package io.troupe.lsm.entry;

/**
 * The type of an entry, stored as one byte in memtables and tables. Not an enum, because every
 * merge compares and stores it for every entry.
 */
public final class LsmEntryType {

  /** A tombstone; the value is empty. */
  public static final byte DELETE = 0;

  /** A value. */
  public static final byte PUT = 1;

  /** A counter delta: eight big-endian bytes to add to the older versions. */
  public static final byte MERGE = 2;

  private LsmEntryType() {}

  /** Whether a byte is one of the kinds. */
  public static boolean isKnown(byte kind) {
    return kind >= DELETE && kind <= MERGE;
  }
}
