package io.troupe.lsm.group;

import io.troupe.lsm.replicated.LogReplicationMessage;
import io.troupe.lsm.replicated.ReplicatedLog;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import java.util.List;

/**
 * Decides which replicated data a member accepts when its disk is nearly full. Normally it accepts
 * nothing that needs space. If the group cannot progress without the member, it uses part of the
 * store's reserve to catch up, so that at least deletes work again.
 */
final class LowSpaceAdmission {
  private final ReplicationGroupBackingStore store;
  private final ReplicatedLog core;

  LowSpaceAdmission(ReplicationGroupBackingStore store, ReplicatedLog core) {
    this.store = store;
    this.core = core;
  }

  /** Whether the message's entries must be refused for now. They will be retransmitted. */
  boolean refuses(LogReplicationMessage message) {
    return switch (message) {
      case LogReplicationMessage.Append append -> !accepts(append.entries(), core.isNeeded());
      case LogReplicationMessage.Fetched fetched ->
          !accepts(fetched.entries(), true); // it is becoming master
      default -> false;
    };
  }

  private boolean accepts(List<ReplicatedLogEntry> entries, boolean needed) {
    if (store.hasSpace()) {
      return true;
    }
    boolean grows = false;
    boolean frees = false;
    for (ReplicatedLogEntry entry : entries) {
      boolean more = needsSpace(entry.content());
      grows |= more;
      frees |= !more;
    }
    // Accept an entry that frees space or lets another member serve, with all entries before it.
    // Otherwise a group whose disks filled up together could never free space.
    return !grows || (frees && needed) || ((frees || needed) && store.hasReserve());
  }

  /** Whether a part of a snapshot may go into the reserve. */
  boolean mayUseReserve() {
    return core.isNeeded() && store.hasReserve();
  }

  static boolean needsSpace(ReplicatedLogEntry.Content content) {
    return content instanceof ReplicatedLogEntry.Batch(byte[] bytes)
        && !PortableBatchCodec.reclaims(bytes);
  }
}
