package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.LogInput;
import io.troupe.lsm.replicated.ReplicatedLog;
import java.util.function.Consumer;

/** Trims applied entries when the log exceeds its retention limits. */
final class LogTrim {

  /**
   * Entries that a snapshot's receiver will need are kept up to this multiple of the limits. A
   * slower transfer is wasted.
   */
  private static final int HELD_TIMES = 8;

  private final LogStore log;
  private final LogSizes sizes;
  private final ReplicatedLog core;
  private final SnapshotSender sender;
  private final CommitLane lane;
  private final Consumer<LogInput> inputs;

  LogTrim(
      LogStore log,
      LogSizes sizes,
      ReplicatedLog core,
      SnapshotSender sender,
      CommitLane lane,
      Consumer<LogInput> inputs) {
    this.log = log;
    this.sizes = sizes;
    this.core = core;
    this.sender = sender;
    this.lane = lane;
    this.inputs = inputs;
  }

  /** Trims the log if necessary, after the entries up to the index were applied. */
  void applied(long index) {
    if (!lane.isIdle()) {
      return;
    }
    long upTo = sizes.exceeds(HELD_TIMES) ? index : Math.min(index, sender.holds());
    long dropped = sizes.droppable(upTo);
    if (dropped <= core.base().index()) {
      return;
    }
    var base = new StateAt(core.positionAt(dropped), core.membershipAt(dropped));
    sizes.drop(dropped);
    // Notify the log first, so that it does not request entries that are being deleted.
    inputs.accept(new LogInput.Compacted(dropped));
    var batch = new WriteBatch().reclaiming();
    log.drop(batch, base);
    lane.commit(batch, Durability.OS, () -> {});
    // Do not retry: by then the log may start after this position. The next trim removes any
    // leftovers.
    lane.giveUp();
  }
}
