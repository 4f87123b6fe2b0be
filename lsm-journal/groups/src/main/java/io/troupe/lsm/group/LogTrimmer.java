package io.troupe.lsm.group;

import io.troupe.lsm.Durability;
import io.troupe.lsm.WriteBatch;
import io.troupe.lsm.replicated.ReplicatedLog;
import io.troupe.lsm.replicated.ReplicatedLogInput;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Trims applied entries. Those that all members have go at once, usually before the store has
 * flushed them to a table. The others stay until the log exceeds its retention limits, and on a
 * master until the log is as large as the state, which is then cheaper to copy.
 */
final class LogTrimmer {

  /**
   * Entries that a snapshot's receiver will need are kept up to this multiple of the limits, even
   * if the state is smaller. A slower transfer is wasted.
   */
  private static final int SNAPSHOT_RETENTION_FACTOR = 8;

  /** A long log and the state take too long to measure after every entry. */
  private static final int RECHECK_ENTRIES = 256;

  private final ReplicatedLogStore log;
  private final LogSizeTracker sizes;
  private final ReplicatedLog core;
  private final SnapshotSender sender;
  private final SerialBatchCommitter committer;
  private final Consumer<ReplicatedLogInput> inputs;

  /** The size of the state, or 0 if the disk has no room for a long log. */
  private final LongSupplier stateBytes;

  private long recheckAt;

  /** What a master last reported as {@link #replicatedToAll}. */
  private long reportedByMaster;

  private boolean isMembershipSettled;

  LogTrimmer(
      ReplicatedLogStore log,
      LogSizeTracker sizes,
      ReplicatedLog core,
      SnapshotSender sender,
      SerialBatchCommitter committer,
      Consumer<ReplicatedLogInput> inputs,
      LongSupplier stateBytes) {
    this.stateBytes = stateBytes;
    this.log = log;
    this.sizes = sizes;
    this.core = core;
    this.sender = sender;
    this.committer = committer;
    this.inputs = inputs;
  }

  void limitBytes(long bytes) {
    sizes.limitBytes(bytes);
  }

  long replicatedToAll() {
    return core.replicatedToAll()
        .map(index -> isMembershipSettled ? index : 0)
        .orElse(reportedByMaster);
  }

  void setMembershipSettled(boolean isSettled) {
    isMembershipSettled = isSettled;
  }

  void onReplicatedToAll(long index) {
    reportedByMaster = index;
  }

  /** Trims the log if necessary, after the entries up to the index were applied. */
  void applied(long index) {
    if (!committer.isIdle() || index < recheckAt) {
      return;
    }
    long upTo =
        sizes.exceeds(SNAPSHOT_RETENTION_FACTOR) ? index : Math.min(index, sender.retainAfter());
    long dropped = sizes.droppable(upTo);
    if (dropped > core.base().index()
        && neededAfter() < dropped
        && sizes.bytes() < stateBytes.getAsLong()) {
      dropped = sizes.droppable(neededAfter());
      recheckAt = index + RECHECK_ENTRIES;
    }
    long unneeded = Math.min(upTo, replicatedToAll());
    if (unneeded > dropped && sizes.isWorthTrimming(unneeded)) {
      dropped = unneeded;
    }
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

  /**
   * Returns the position of the slowest member that the log can still serve. A member that has not
   * answered this master, such as its predecessor, has position 0.
   */
  private long neededAfter() {
    return core.membership().voters().stream()
        .flatMap(member -> core.matchIndex(member).stream())
        .filter(match -> match == 0 || match >= core.base().index())
        .reduce(sender.retainAfter(), Math::min);
  }
}
