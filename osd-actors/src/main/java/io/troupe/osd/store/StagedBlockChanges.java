package io.troupe.osd.store;

import java.util.BitSet;

/**
 * The blocks of one object whose staged record a commit must write or delete. A block stays listed
 * until a commit that covers it has succeeded. Not thread-safe.
 */
final class StagedBlockChanges {
  private final BitSet changed = new BitSet();
  private final BitSet committing = new BitSet();

  void add(int block) {
    changed.set(block);
  }

  /** Includes the blocks of a commit that has failed. */
  BitSet pending() {
    BitSet all = (BitSet) changed.clone();
    all.or(committing);
    return all;
  }

  void beginCommit() {
    committing.or(changed);
    changed.clear();
  }

  void committed() {
    committing.clear();
  }
}
