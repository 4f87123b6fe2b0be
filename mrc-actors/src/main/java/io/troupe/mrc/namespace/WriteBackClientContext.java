package io.troupe.mrc.namespace;

import io.troupe.actors.errors.Result;
import io.troupe.actors.volume.BufferedMetadataChange;

/** The holder whose buffered changes are being replayed, as its Volume knows it. */
public interface WriteBackClientContext {
  /** Whether other clients are known to have been kept away from the inode. */
  boolean hasClaim(long inode);

  /** Whether another client, which was evicted, may have buffered changes to the inode. */
  boolean mayHaveUnflushedChanges(long inode);

  /**
   * Returns this partition's {@code lost+found} in a directory of another partition. EBUSY while it
   * is being looked up or created, and ENOENT if that directory was removed.
   */
  Result<Long> lostAndFoundBelow(long directory);

  /** The change has taken effect, possibly in {@code lost+found}. */
  void applied(BufferedMetadataChange change);

  /** False only in tests that disable a safety rule. */
  default boolean mayReplay() {
    return true;
  }

  /** False only in tests that disable a safety rule. */
  default boolean setsConflictsAside() {
    return true;
  }
}
