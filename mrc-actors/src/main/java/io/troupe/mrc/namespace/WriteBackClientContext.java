package io.troupe.mrc.namespace;

import io.troupe.actors.volume.BufferedMetadataChange;

/** The holder whose buffered changes are being replayed, as its Volume knows it. */
public interface WriteBackClientContext {
  boolean isEvicted();

  /** Whether other clients are known to have been kept away from the inode. */
  boolean hasClaim(long inode);

  /** Changes were refused, so the rest of the backlog has to be refused too. */
  void evict();

  void applied(BufferedMetadataChange change);
}
