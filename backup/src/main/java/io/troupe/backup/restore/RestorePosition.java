package io.troupe.backup.restore;

import io.troupe.backup.catalog.TreeWalker;

/**
 * A point in the walk of a backup. All earlier entries are complete, apart from the attributes of
 * directories.
 *
 * @param entry counts the entries of the walk from 1
 * @param digest a hash of the entries up to this one. The walk changes when a leaf of the catalog
 *     is lost or comes back, and a position of another walk means nothing
 * @param chunk the first chunk of this entry that is not written yet
 */
record RestorePosition(long entry, long digest, long chunk) {
  static final RestorePosition START = new RestorePosition(0, 0, 0);

  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

  RestorePosition next(TreeWalker.Entry next) {
    long hash = (digest + next.inode()) * MULTIPLIER;
    return new RestorePosition(entry + 1, (hash ^ (hash >>> 32)) + next.name().hashCode(), 0);
  }

  /** Returns the position after this last entry, at which quotas may be in force. */
  RestorePosition end() {
    return new RestorePosition(Long.MAX_VALUE, digest, 0);
  }

  boolean isEnd() {
    return entry == Long.MAX_VALUE;
  }

  RestorePosition atChunk(long number) {
    return new RestorePosition(entry, digest, number);
  }
}
