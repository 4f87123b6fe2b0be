package io.troupe.lsm.group;

import io.troupe.lsm.replicated.ReplicatedLog;
import io.troupe.lsm.replicated.ReplicatedLogAction;
import io.troupe.lsm.replicated.ReplicatedLogEntry;
import io.troupe.lsm.replicated.ReplicatedLogInput;

/**
 * Keeps a member's in-memory log state in step with the log: cached entries, sizes and pending
 * sends.
 */
final class LogEntryCacheUpdater {
  private final ReplicatedLog core;
  private final LogEntryCache logEntryCache;
  private final LogSizeTracker sizes;
  private final LogShipper shipper;
  private final PendingProposalTable pendingProposalTable;
  private long lastIndex; // includes entries that are not yet on disk

  LogEntryCacheUpdater(
      ReplicatedLog core,
      LogEntryCache logEntryCache,
      LogSizeTracker sizes,
      LogShipper shipper,
      PendingProposalTable pendingProposalTable,
      long lastIndex) {
    this.core = core;
    this.logEntryCache = logEntryCache;
    this.sizes = sizes;
    this.shipper = shipper;
    this.pendingProposalTable = pendingProposalTable;
    this.lastIndex = lastIndex;
  }

  /**
   * Must be called before the log processes the input, because it needs the log's previous state.
   */
  void beforeInput(ReplicatedLogInput input) {
    switch (input) {
      case ReplicatedLogInput.SnapshotInstalled installed -> {
        if (core.contains(installed.position())) {
          sizes.drop(installed.position().index());
        } else {
          truncate(0);
        }
      }
      case ReplicatedLogInput.Compacted(long index) -> sizes.drop(index);
      default -> {}
    }
  }

  /** Records entries that the log has appended. */
  void onAppended(ReplicatedLogAction.PersistEntries effect) {
    if (effect.truncateFrom() <= lastIndex) {
      truncate(effect.truncateFrom());
    }
    for (ReplicatedLogEntry entry : effect.entries()) {
      logEntryCache.add(entry);
      sizes.add(entry.index(), LogEntryFormat.bytes(entry));
      pendingProposalTable.onAppended(entry);
      lastIndex = entry.index();
    }
  }

  private void truncate(long from) {
    logEntryCache.truncate(from);
    sizes.truncate(from);
    shipper.onTruncated();
  }
}
