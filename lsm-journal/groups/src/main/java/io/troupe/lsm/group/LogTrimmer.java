package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.ReplicatedLog;
import io.troupe.lsm.replicated.ReplicatedLogInput;
import java.util.function.Consumer;

/** Trims applied entries when the log exceeds its retention limits. */
final class LogTrimmer {

  /**
   * Entries that a snapshot's receiver will need are kept up to this multiple of the limits. A
   * slower transfer is wasted.
   */
  private static final int SNAPSHOT_RETENTION_FACTOR = 8;

  private final ReplicatedLogStore log;
  private final LogSizeTracker sizes;
  private final ReplicatedLog core;
  private final SnapshotSender sender;
  private final SerialBatchCommitter committer;
  private final Consumer<ReplicatedLogInput> inputs;

  LogTrimmer(
      ReplicatedLogStore log,
      LogSizeTracker sizes,
      ReplicatedLog core,
      SnapshotSender sender,
      SerialBatchCommitter committer,
      Consumer<ReplicatedLogInput> inputs) {
    this.log = log;
    this.sizes = sizes;
    this.core = core;
    this.sender = sender;
    this.committer = committer;
    this.inputs = inputs;
  }

  /** Trims the log if necessary, after the entries up to the index were applied. */
  void applied(long index) {
    if (!committer.isIdle()) {
      return;
    }
    long upTo =
        sizes.exceeds(SNAPSHOT_RETENTION_FACTOR) ? index : Math.min(index, sender.retainAfter());
    long dropped = sizes.droppable(upTo);
    if (dropped <= core.base().index()) {
      return;
    }
    var base = new LogPositionWithMembership(core.positionAt(dropped), core.membershipAt(dropped));
    sizes.drop(dropped);
    // Notify the log first, so that it does not request entries that are being deleted.
    inputs.accept(new ReplicatedLogInput.Compacted(dropped));
    var batch = new WriteBatch().reclaiming();
    log.drop(batch, base);
    committer.commit(batch, Durability.OS, () -> {});
    // Do not retry: by then the log may start after this position. The next trim removes any
    // leftovers.
    committer.cancelRetry();
  }
}
