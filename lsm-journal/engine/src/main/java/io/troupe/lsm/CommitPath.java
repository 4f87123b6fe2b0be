package io.troupe.lsm;

import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.memory.NativeMemory;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.memtable.SlabPool;
import io.troupe.lsm.wal.Operations;
import io.troupe.lsm.wal.Wal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The write path: admission control, log append and memtable insertion. Callers must hold the log
 * lock of {@link CommitQueue}, except for {@link #mustWait}, {@link #bytesPerSecond}, {@link
 * #nanosToSync}, {@link #hasChores} and {@link #wantsRelief}.
 */
final class CommitPath {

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
  private static final int MANY_OPERATIONS = 32;

  /**
   * Batches of at least this size check for native memory first. Groups of small batches never
   * reach it.
   */
  private static final int LARGE_BYTES = 8 << 20;

  /** Ratio of memtable size to log size for small entries. */
  private static final int MEMORY_FACTOR = 2;

  private static final long NOT_DUE = Long.MIN_VALUE;

  /** Minimum interval between early flushes that reclaim disk space. */
  private static final long RELIEF_NANOS = 1_000_000_000L;

  private final EngineCore core;
  private final Indices indices;
  private final Wal wal;
  private final LogWriter log;
  private final Conditions conditions;
  private final List<Conditions.Refused> refused = new ArrayList<>();
  private final SlabPool slabs;
  private long relievedAt;
  private volatile long syncDue = NOT_DUE; // deadline of the next interval sync
  // a group found the disk full after the last reclaim attempt
  private volatile boolean reliefWanted;

  CommitPath(EngineCore core, Indices indices, Wal wal, LogWriter log, SlabPool slabs) {
    this.core = core;
    this.indices = indices;
    this.wal = wal;
    this.log = log;
    this.conditions = new Conditions(core);
    this.slabs = slabs;
    this.relievedAt = core.nanoClock().getAsLong() - RELIEF_NANOS;
  }

  /** Writes and completes a group of commits. Never throws: errors fail the commits' futures. */
  void write(List<Commit> group) {
    IOException failed = core.failure();
    if (failed != null) {
      failAll(group, failed);
      return;
    }
    try {
      List<Commit> admitted = conditions.met(admitted(group), core.visible() + 1, refused);
      if (!admitted.isEmpty()) {
        writeAdmitted(admitted);
      }
      core.counters().conflicted(refused.size());
      refused.forEach(Conditions.Refused::tell);
    } catch (RuntimeException | Error e) {
      // It is unknown how much was written, so fail these commits and all later ones.
      var cause = new IOException("unexpected error during a commit: " + e, e);
      core.fail(cause);
      failAll(group, cause);
    } finally {
      refused.clear();
    }
  }

  private void writeAdmitted(List<Commit> admitted) {
    try {
      int bytes = LogWriter.frameBytes(admitted);
      int undeclared = log.undeclared(indices.count());
      long segment = wal.segment();
      try {
        View view = core.views().current();
        if (view.active().bytes() >= core.options().memtableBytes()
            && view.frozen().size() < MAX_FROZEN) {
          rotate();
        }
        core.space()
            .retried(
                () -> {
                  log.ensure(bytes, undeclared);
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
      long first = core.visible() + 1;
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
        || NativeMemory.await(MEMORY_FACTOR * (long) bytes);
  }

  /** Fails a group, with OVERLOADED only if a retry can ever succeed in this JVM. */
  private static void refuseForMemory(List<Commit> group, int bytes) {
    StoreException.Kind kind =
        MEMORY_FACTOR * (long) bytes > NativeMemory.limit()
            ? StoreException.Kind.NO_SPACE
            : StoreException.Kind.OVERLOADED;
    String message =
        "no native memory for a batch of " + bytes + " bytes (-XX:MaxDirectMemorySize)";
    group.forEach(commit -> commit.fail(kind, message));
  }

  /** Whether a group has to wait for background work. */
  boolean mustWait() {
    if (core.failed() || core.blockedBySpace()) {
      return false; // waiting would not help; the commits fail instead
    }
    View view = core.views().current();
    return (core.memory().isOverdrawn() && !view.frozen().isEmpty())
        || (view.active().bytes() >= core.options().memtableBytes()
            && view.frozen().size() >= MAX_FROZEN)
        || view.version().maxLevel0() >= LEVEL0_STOP;
  }

  /** Returns the write rate limit that lets background work keep up without a stall. */
  long bytesPerSecond() {
    if (core.failed() || core.blockedBySpace()) {
      return WriteRate.UNLIMITED;
    }
    View view = core.views().current();
    return WriteRate.bytesPerSecond(
        view.version().maxLevel0(),
        view.frozen().size(),
        (double) view.active().bytes() / core.options().memtableBytes(),
        core.pendingCompactionBytes());
  }

  /**
   * Whether a group needs only a write, a sync and an insertion: no new segment or memtable, no
   * throttling and no reads.
   */
  boolean isSimple(List<Commit> group) {
    return group.stream().allMatch(commit -> commit.batch().expectations().isEmpty())
        && core.views().current().active().bytes() < core.options().memtableBytes()
        && !core.memory().isOverdrawn()
        && bytesPerSecond() == WriteRate.UNLIMITED
        && log.fits(group, log.undeclared(indices.count()));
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
  boolean hasChores() {
    return syncDue != NOT_DUE || reliefWanted;
  }

  /** Whether {@link #relieve} must run again. */
  boolean wantsRelief() {
    return reliefWanted;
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

  private boolean mustSync(List<Commit> group) {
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
  private void syncAndApply(List<Commit> group, long first, Memtable memtable) throws IOException {
    int operations = 0;
    for (int i = 0; i < group.size(); i++) {
      operations += group.get(i).batch().size();
    }
    if (operations < MANY_OPERATIONS) {
      wal.force();
      apply(group, first, memtable);
      return;
    }
    SecondThread second = core.background().secondThread();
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
  boolean relieve() {
    reliefWanted = false; // cleared first, so that a concurrent request is not lost
    View view = core.views().current();
    if (core.failed() || view.active().isEmpty() || core.hasRoom()) {
      return false;
    }
    long now = core.nanoClock().getAsLong();
    if (now - relievedAt < RELIEF_NANOS) {
      return true;
    }
    relievedAt = now;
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
    View view = core.views().current();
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

  private List<Commit> admitted(List<Commit> group) {
    View view = core.views().current();
    boolean hasRoom = core.hasRoom() || makesRoom(view.version().walFrom());
    if (!hasRoom && !reliefWanted) {
      reliefWanted = true;
    }
    boolean full =
        (view.active().bytes() >= 2 * core.options().memtableBytes()
                && view.frozen().size() >= MAX_FROZEN)
            || view.version().maxLevel0() >= 4 * LEVEL0_STOP;
    boolean stuck =
        core.blockedBySpace()
            && (view.version().maxLevel0() >= LEVEL0_STOP || view.frozen().size() >= MAX_FROZEN);
    if (hasRoom && !full && !stuck) {
      return group;
    }
    List<Commit> admitted = new ArrayList<>(group.size());
    for (Commit commit : group) {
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
  private boolean makesRoom(long needed) {
    try {
      if (!wal.giveUpKept(needed)) {
        return false;
      }
      core.space().changed();
      return core.hasRoom();
    } catch (IOException e) {
      core.fail(e);
      return false;
    }
  }

  private static void apply(List<Commit> group, long first, Memtable memtable) {
    for (int i = 0; i < group.size(); i++) {
      Operations operations = group.get(i).batch().operations();
      while (operations.next()) {
        memtable.put(operations, first + i);
      }
    }
    memtable.wrote(first + group.size() - 1);
  }

  private static void failAll(List<Commit> group, IOException cause) {
    var failed =
        new StoreException(
            StoreException.Kind.FAILED, "the store failed: " + cause.getMessage(), cause);
    group.forEach(commit -> commit.done().completeExceptionally(failed));
  }
}
