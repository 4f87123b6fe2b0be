package io.troupe.lsm;

import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.memory.NativeMemoryAllocator;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.memtable.SlabPool;
import io.troupe.lsm.wal.WalWriter;
import io.troupe.lsm.wal.WriteBatchCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The write path: admission control, log append and memtable insertion. Callers must hold the log
 * lock of {@link CommitQueue}, except for {@link #mustStall}, {@link #bytesPerSecond}, {@link
 * #nanosToSync}, {@link #hasMaintenanceWork} and {@link #isReclaimRequested}.
 */
final class CommitPipeline {

  /** Maximum number of memtables awaiting a flush. Bounds memory use and the length of the log. */
  static final int MAX_FROZEN = 3;

  /** Numbers of level-0 tables in one index at which writes are throttled, and stalled. */
  static final int LEVEL0_SLOW = 8;

  static final int LEVEL0_STOP = 20;

  /** Number of full memtables at which writes are throttled. */
  static final int SLOW_FROZEN = 2;

  /**
   * Groups with at least this many operations are inserted by a helper thread during the sync.
   * Inserting fewer is faster than waking that thread.
   */
  private static final int PARALLEL_INSERT_OPERATIONS = 32;

  /**
   * Batches of at least this size check for native memory first. Groups of small batches never
   * reach it.
   */
  private static final int LARGE_BYTES = 8 << 20;

  /** Ratio of memtable size to log size for small entries. */
  private static final int MEMORY_FACTOR = 2;

  private static final long NOT_DUE = Long.MIN_VALUE;

  /** Minimum interval between early flushes that reclaim disk space. */
  private static final long RECLAIM_INTERVAL_NANOS = 1_000_000_000L;

  private final LsmEngineContext core;
  private final LsmIndexRegistry indexRegistry;
  private final WalWriter wal;
  private final WalGroupWriter log;
  private final BatchPreconditionChecker batchPreconditionChecker;
  private final List<BatchPreconditionChecker.Rejection> refused = new ArrayList<>();
  private final SlabPool slabs;
  private long lastReclaimNanos;
  private volatile long syncDue = NOT_DUE; // deadline of the next interval sync
  // a group found the disk full after the last reclaim attempt
  private volatile boolean reclaimRequested;

  CommitPipeline(
      LsmEngineContext core,
      LsmIndexRegistry indexRegistry,
      WalWriter wal,
      WalGroupWriter log,
      SlabPool slabs) {
    this.core = core;
    this.indexRegistry = indexRegistry;
    this.wal = wal;
    this.log = log;
    this.batchPreconditionChecker = new BatchPreconditionChecker(core);
    this.slabs = slabs;
    this.lastReclaimNanos = core.nanoClock().getAsLong() - RECLAIM_INTERVAL_NANOS;
  }

  /** Writes and completes a group of commits. Never throws: errors fail the commits' futures. */
  void write(List<PendingCommit> group) {
    IOException failed = core.failure();
    if (failed != null) {
      failAll(group, failed);
      return;
    }
    try {
      List<PendingCommit> admitted =
          batchPreconditionChecker.filterSatisfied(
              admit(group), core.visibleSequence() + 1, refused);
      if (!admitted.isEmpty()) {
        writeAdmitted(admitted);
      }
      core.counters().conflicted(refused.size());
      refused.forEach(BatchPreconditionChecker.Rejection::fail);
    } catch (RuntimeException | Error e) {
      // It is unknown how much was written, so fail these commits and all later ones.
      var cause = new IOException("unexpected error during a commit: " + e, e);
      core.fail(cause);
      failAll(group, cause);
    } finally {
      refused.clear();
    }
  }

  private void writeAdmitted(List<PendingCommit> admitted) {
    try {
      int bytes = WalGroupWriter.frameBytes(admitted);
      int undeclared = log.undeclared(indexRegistry.count());
      long segment = wal.segment();
      try {
        StoreReadView view = core.views().current();
        if (view.active().bytes() >= core.options().memtableBytes()
            && view.frozen().size() < MAX_FROZEN) {
          rotate();
        }
        core.space()
            .retryWithReserve(
                () -> {
                  log.ensureCapacity(bytes, undeclared);
                  return bytes;
                });
      } catch (NoSpaceException e) {
        admitted.forEach(
            commit ->
                commit.fail(
                    StoreException.Kind.NO_SPACE, "not enough disk space for the write-ahead log"));
        return;
      }
      if (wal.segment() != segment) {
        core.background().prepare();
      }
      if (!hasMemory(bytes)) {
        refuseForMemory(admitted, bytes);
        return;
      }
      Memtable memtable = core.views().current().active();
      long first = core.visibleSequence() + 1;
      log.write(admitted, first, bytes, undeclared, memtable);
      boolean sync = mustSync(admitted);
      if (sync) {
        syncAndApply(admitted, first, memtable);
      } else {
        apply(admitted, first, memtable);
      }
      core.counters().group(admitted.size(), sync, bytes);
      core.publish(first + admitted.size() - 1);
      for (int i = 0; i < admitted.size(); i++) {
        admitted.get(i).done().complete(first + i);
      }
      core.tails().signal();
      if (wal.changed()) {
        core.background().prepare();
      }
    } catch (IOException e) {
      core.fail(e);
      failAll(admitted, e);
    }
  }

  /**
   * Checks that there is native memory to insert a group. Call before logging the group: afterwards
   * a shortage would fail the whole store. May block. Small groups fit into the headroom.
   */
  private boolean hasMemory(int bytes) {
    return (bytes < LARGE_BYTES && !core.memory().isOverdrawn())
        || NativeMemoryAllocator.await(MEMORY_FACTOR * (long) bytes);
  }

  /** Fails a group, with OVERLOADED only if a retry can ever succeed in this JVM. */
  private static void refuseForMemory(List<PendingCommit> group, int bytes) {
    StoreException.Kind kind =
        MEMORY_FACTOR * (long) bytes > NativeMemoryAllocator.limit()
            ? StoreException.Kind.NO_SPACE
            : StoreException.Kind.OVERLOADED;
    String message =
        "no native memory for a batch of " + bytes + " bytes (-XX:MaxDirectMemorySize)";
    group.forEach(commit -> commit.fail(kind, message));
  }

  /** Whether a group has to wait for background work. */
  boolean mustStall() {
    if (core.failed() || core.blockedBySpace()) {
      return false; // waiting would not help; the commits fail instead
    }
    StoreReadView view = core.views().current();
    return (core.memory().isOverdrawn() && !view.frozen().isEmpty())
        || (view.active().bytes() >= core.options().memtableBytes()
            && view.frozen().size() >= MAX_FROZEN)
        || view.version().maxLevel0() >= LEVEL0_STOP;
  }

  /** Returns the write rate limit that lets background work keep up without a stall. */
  long bytesPerSecond() {
    if (core.failed() || core.blockedBySpace()) {
      return WriteThrottlePolicy.UNLIMITED;
    }
    StoreReadView view = core.views().current();
    return WriteThrottlePolicy.bytesPerSecond(
        view.version().maxLevel0(),
        view.frozen().size(),
        (double) view.active().bytes() / core.options().memtableBytes(),
        core.pendingCompactionBytes());
  }

  /**
   * Whether a group needs only a write, a sync and an insertion: no new segment or memtable, no
   * throttling and no reads.
   */
  boolean canWriteInline(List<PendingCommit> group) {
    for (PendingCommit commit : group) {
      if (!commit.batch().expectations().isEmpty()) {
        return false;
      }
    }
    return core.views().current().active().bytes() < core.options().memtableBytes()
        && !core.memory().isOverdrawn()
        && bytesPerSecond() == WriteThrottlePolicy.UNLIMITED
        && log.fits(group, log.undeclared(indexRegistry.count()));
  }

  /** Returns the time until the next interval sync: 0 if overdue, -1 if none is pending. */
  long nanosToSync() {
    long due = syncDue;
    return due == NOT_DUE ? -1 : Math.max(0, due - core.nanoClock().getAsLong());
  }

  /**
   * Whether an interval sync or a space reclaim is pending. The log thread does both when idle, so
   * a caller that wrote inline must wake it.
   */
  boolean hasMaintenanceWork() {
    return syncDue != NOT_DUE || reclaimRequested;
  }

  /** Whether {@link #reclaimSpace} must run again. */
  boolean isReclaimRequested() {
    return reclaimRequested;
  }

  /** Syncs the log if the sync interval has expired. */
  void syncIfDue() {
    if (nanosToSync() == 0 && !core.failed()) {
      syncDue = NOT_DUE;
      try {
        wal.force();
        core.tails().signal();
      } catch (IOException e) {
        core.fail(e);
      }
    }
  }

  private boolean mustSync(List<PendingCommit> group) {
    boolean sync = nanosToSync() == 0;
    boolean interval = false;
    for (int i = 0; i < group.size(); i++) {
      Durability durability = group.get(i).durability();
      sync |= durability == Durability.SYNC;
      interval |= durability == Durability.INTERVAL;
    }
    if (sync) {
      syncDue = NOT_DUE;
    } else if (interval && syncDue == NOT_DUE) {
      syncDue = core.nanoClock().getAsLong() + core.options().syncIntervalNanos();
    }
    return sync;
  }

  /**
   * Syncs the log and inserts the group, in parallel if the group is large. This is safe because
   * unpublished entries are invisible. If the sync fails they stay in the memtable, but a failed
   * store neither publishes nor flushes.
   */
  private void syncAndApply(List<PendingCommit> group, long first, Memtable memtable)
      throws IOException {
    int operations = 0;
    for (int i = 0; i < group.size(); i++) {
      operations += group.get(i).batch().size();
    }
    if (operations < PARALLEL_INSERT_OPERATIONS) {
      wal.force();
      apply(group, first, memtable);
      return;
    }
    FsyncOverlappingTaskRunner second = core.background().secondThread();
    second.offer(() -> apply(group, first, memtable));
    try {
      wal.force();
    } finally {
      second.finish();
    }
  }

  /**
   * Triggers an early flush if the disk is nearly full, so that the memtable's tombstones can free
   * space.
   *
   * @return whether to call again after a delay
   */
  boolean reclaimSpace() {
    reclaimRequested = false; // cleared first, so that a concurrent request is not lost
    StoreReadView view = core.views().current();
    if (core.failed() || view.active().isEmpty() || core.hasFreeSpace()) {
      return false;
    }
    long now = core.nanoClock().getAsLong();
    if (now - lastReclaimNanos < RECLAIM_INTERVAL_NANOS) {
      return true;
    }
    lastReclaimNanos = now;
    if (view.frozen().isEmpty() && view.version().maxLevel0() < LEVEL0_SLOW) {
      try {
        rotate();
      } catch (IOException e) {
        core.fail(e);
      }
      return false;
    }
    return true;
  }

  /** Freezes the memtable, if there is anything in it. */
  void rotate() throws IOException {
    if (core.views().current().active().isEmpty()) {
      return;
    }
    // The flushed data does not need this sync; it prevents a gap in the log before later batches.
    wal.force();
    core.tails().signal();
    core.views().rotate(new Memtable(wal.segment(), slabs));
    core.background().flush();
  }

  /**
   * Freezes the memtable if it holds a batch up to {@code sequence} and the flush queue is not
   * full.
   */
  void rotateUpTo(long sequence) {
    StoreReadView view = core.views().current();
    long before =
        view.frozen().isEmpty()
            ? view.version().flushedSequence()
            : view.frozen().getFirst().lastSequence();
    if (core.failed() || before >= sequence || view.frozen().size() >= MAX_FROZEN) {
      return;
    }
    try {
      rotate();
    } catch (IOException e) {
      core.fail(e);
    }
  }

  private List<PendingCommit> admit(List<PendingCommit> group) {
    StoreReadView view = core.views().current();
    boolean hasFreeSpace = core.hasFreeSpace() || freeRetainedLog(view.version().walFrom());
    if (!hasFreeSpace && !reclaimRequested) {
      reclaimRequested = true;
    }
    boolean full =
        (view.active().bytes() >= 2 * core.options().memtableBytes()
                && view.frozen().size() >= MAX_FROZEN)
            || view.version().maxLevel0() >= 4 * LEVEL0_STOP;
    boolean stuck =
        core.blockedBySpace()
            && (view.version().maxLevel0() >= LEVEL0_STOP || view.frozen().size() >= MAX_FROZEN);
    if (hasFreeSpace && !full && !stuck) {
      return group;
    }
    List<PendingCommit> admitted = new ArrayList<>(group.size());
    for (PendingCommit commit : group) {
      if (full || commit.batch().grows()) {
        commit.fail(
            StoreException.Kind.NO_SPACE,
            "the disk is nearly full: " + core.space().freeBytes() + " bytes left");
      } else {
        admitted.add(commit);
      }
    }
    return admitted;
  }

  /**
   * Deletes the segments retained for log tails before any commit is rejected. Returns whether that
   * freed enough space.
   */
  private boolean freeRetainedLog(long needed) {
    try {
      if (!wal.giveUpKept(needed)) {
        return false;
      }
      core.space().invalidate();
      return core.hasFreeSpace();
    } catch (IOException e) {
      core.fail(e);
      return false;
    }
  }

  private static void apply(List<PendingCommit> group, long first, Memtable memtable) {
    for (int i = 0; i < group.size(); i++) {
      WriteBatchCodec operations = group.get(i).batch().operations();
      while (operations.next()) {
        memtable.put(operations, first + i);
      }
    }
    memtable.wrote(first + group.size() - 1);
  }

  private static void failAll(List<PendingCommit> group, IOException cause) {
    var failed =
        new StoreException(
            StoreException.Kind.FAILED, "the store failed: " + cause.getMessage(), cause);
    group.forEach(commit -> commit.done().completeExceptionally(failed));
  }
}
