package io.troupe.actors.delegation;

import io.troupe.actors.fs.Name;
import java.util.OptionalLong;

/**
 * Computes the 64-bit keys of delegations. A key stands for an inode with its attributes and data,
 * or for one name in a directory, whether or not it exists. Colliding keys are recalled together,
 * which only costs time. All releases must compute the same keys.
 */
public final class DelegationCacheKeys {
  private static final long NAME_HASH_MASK = (1L << 40) - 1;

  private DelegationCacheKeys() {}

  /** Returns the key of a name. The key of an inode is its number. */
  public static long ofName(long directory, Name name) {
    long h = directory * 0x9e3779b97f4a7c15L;
    for (byte b : name.bytes()) {
      h = (Long.rotateLeft(h, 23) ^ (b & 0xff)) * 0xff51afd7ed558ccdL;
    }
    return directoryPrefix(directory) | ((h ^ (h >>> 32)) & NAME_HASH_MASK);
  }

  /** Returns the lower bound of the keys of a directory's names. Few directories share a prefix. */
  public static long directoryPrefix(long directory) {
    return Long.MIN_VALUE | ((directory * 0x9e3779b97f4a7c15L) & ~NAME_HASH_MASK);
  }

  /** Returns the {@link #directoryPrefix} value for a name's key; empty for an inode's key. */
  public static OptionalLong prefixOf(long key) {
    return key < 0 ? OptionalLong.of(key & ~NAME_HASH_MASK) : OptionalLong.empty();
  }

  /** Hashes a key to one of {@code 1 << bits} table slots, which several keys may share. */
  public static int slot(long key, int bits) {
    return (int) ((key * 0x9e3779b97f4a7c15L) >>> (Long.SIZE - bits));
  }
}
