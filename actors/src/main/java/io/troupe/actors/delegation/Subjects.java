package io.troupe.actors.delegation;

import io.troupe.actors.fs.Name;
import java.util.OptionalLong;

/**
 * What a delegation is of, as a number: an inode with all its attributes and its content, or one
 * name in a directory, there or not. Two that have the same number are recalled together, which
 * costs time and no more. All versions have to come to the same numbers.
 */
public final class Subjects {
  private static final long OF_NAME = (1L << 40) - 1;

  private Subjects() {}

  /** That of an inode is its number; this is that of a name. */
  public static long ofName(long directory, Name name) {
    long h = directory * 0x9e3779b97f4a7c15L;
    for (byte b : name.bytes()) {
      h = (Long.rotateLeft(h, 23) ^ (b & 0xff)) * 0xff51afd7ed558ccdL;
    }
    return firstIn(directory) | ((h ^ (h >>> 32)) & OF_NAME);
  }

  /** No name in a directory is a lower one. Few other directories have the same. */
  public static long firstIn(long directory) {
    return Long.MIN_VALUE | ((directory * 0x9e3779b97f4a7c15L) & ~OF_NAME);
  }

  /** Of a name {@link #firstIn} its directory; of an inode nothing. */
  public static OptionalLong firstBeside(long subject) {
    return subject < 0 ? OptionalLong.of(subject & ~OF_NAME) : OptionalLong.empty();
  }

  /** One of {@code 1 << bits} places, for tables that several subjects share. */
  public static int slot(long subject, int bits) {
    return (int) ((subject * 0x9e3779b97f4a7c15L) >>> (Long.SIZE - bits));
  }
}
