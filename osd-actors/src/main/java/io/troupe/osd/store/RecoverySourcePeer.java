package io.troupe.osd.store;

import io.troupe.actors.id.NodeId;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.CompletionStage;

/** Another member of a replica set, as a source of blocks. */
public interface RecoverySourcePeer {
  NodeId node();

  /** Whether the DIR has declared the member lost, so that nothing waits for it. */
  boolean isLost();

  /** Whether a read could succeed now. */
  boolean isOnline();

  /** Reads a range, with zeros for missing blocks. Fails with EIO only if the peer's disk did. */
  CompletionStage<Void> read(int segment, long offset, MemorySegment into);

  /** Whether the peer is known to hold all referenced blocks below a location. May block. */
  boolean holds(long below);
}
