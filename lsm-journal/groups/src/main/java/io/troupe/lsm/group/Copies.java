package io.troupe.lsm.group;

import io.troupe.lsm.replicated.LogEffect;
import io.troupe.lsm.replicated.LogEntry;
import io.troupe.lsm.replicated.LogInput;
import io.troupe.lsm.replicated.ReplicatedLog;

/**
 * Keeps a member's in-memory log state in step with the log: cached entries, sizes and pending
 * sends.
 */
final class Copies {
  private final ReplicatedLog core;
  private final Recent recent;
  private final LogSizes sizes;
  private final Shipper shipper;
  private final Proposals proposals;
  private long last; // includes entries that are not yet on disk

  Copies(
      ReplicatedLog core,
      Recent recent,
      LogSizes sizes,
      Shipper shipper,
      Proposals proposals,
      long last) {
    this.core = core;
    this.recent = recent;
    this.sizes = sizes;
    this.shipper = shipper;
    this.proposals = proposals;
    this.last = last;
  }

  /**
   * Must be called before the log processes the input, because it needs the log's previous state.
   */
  void before(LogInput input) {
    switch (input) {
      case LogInput.SnapshotInstalled installed -> {
        if (core.has(installed.position())) {
          sizes.drop(installed.position().index());
        } else {
          cut(0);
        }
      }
      case LogInput.Compacted(long index) -> sizes.drop(index);
      default -> {}
    }
  }

  /** Records entries that the log has appended. */
  void taken(LogEffect.PersistEntries effect) {
    if (effect.cutFrom() <= last) {
      cut(effect.cutFrom());
    }
    for (LogEntry entry : effect.entries()) {
      recent.add(entry);
      sizes.add(entry.index(), EntryFormat.bytes(entry));
      proposals.taken(entry);
      last = entry.index();
    }
  }

  private void cut(long from) {
    recent.cut(from);
    sizes.cut(from);
    shipper.cut();
  }
}
