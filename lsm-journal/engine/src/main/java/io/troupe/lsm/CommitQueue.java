package io.troupe.lsm;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Implements group commit: the log thread writes, as one group, the commits that arrived during the
 * previous sync. To save two wake-ups, a blocking caller writes its own commit if the log is idle,
 * and {@link Volunteers} may write the queue inline. Every writer holds the log lock, so commits
 * are numbered, written and completed in the same order. Thread-safe.
 */
final class CommitQueue {

  /**
   * Maximum group size, unless one batch is larger. Larger groups add latency but no throughput.
   */
  private static final int GROUP_BYTES = 4 << 20;

  /**
   * Maximum time to spin for the log lock. An unsynced write takes a few microseconds, while a
   * handoff to the log thread costs two wake-ups. The bound matters if the holder is descheduled.
   */
  private static final long SPIN_NANOS = TimeUnit.MICROSECONDS.toNanos(30);

  /** Leaves one processor for the lock holder. */
  private static final int MAX_SPINNING = Runtime.getRuntime().availableProcessors() - 1;

  private static final int FREE = 0;
  private static final int HELD_BRIEFLY = 1; // held for a write without a sync
  private static final int HELD = 2;

  private static final long STALL_CHECK_MILLIS = 50;
  private static final long RECLAIM_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /**
   * Bounds every sleep. A writer that finds the disk full does not end the sleep before a pending
   * sync, and a volunteer may be held up before it writes the queue.
   */
  private static final long MAX_SLEEP_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Shorter pauses are accumulated, because a thread cannot sleep for less. */
  private static final long MIN_PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

  /** Interval at which a pause rechecks the rate limit. */
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final StoreOptions options;
  private final LsmEngine engine;
  private final ConcurrentLinkedQueue<PendingCommit> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicBoolean closing = new AtomicBoolean();
  // FREE unless a thread is writing the log
  private final AtomicInteger logLock = new AtomicInteger(FREE);
  private final AtomicInteger spinning = new AtomicInteger();

  /** Sequence number up to which a checkpoint needs the memtables flushed. */
  private final AtomicLong flushTarget = new AtomicLong();

  private final Object progress = new Object();
  private final List<PendingCommit> group = new ArrayList<>(); // log thread only
  private final Thread thread;
  private final Runnable drainInline = this::drainInline;
  private final Runnable wake = this::wake;
  private long throttleDebtBytes; // log thread only
  private volatile boolean parked;
  private volatile boolean parkedIndefinitely; // not merely until a sync is due
  private volatile boolean ended;

  CommitQueue(StoreOptions options, LsmEngine engine) {
    this.options = options;
    this.engine = engine;
    this.thread = new Thread(this::run, "lsm-log");
    this.thread.setDaemon(true);
    this.thread.setUncaughtExceptionHandler(
        (t, e) -> {
          engine.fail(new IOException("the log thread terminated: " + e, e));
          ended = true;
          group.forEach(
              commit -> commit.fail(StoreException.Kind.FAILED, "the log thread terminated"));
          rejectQueued();
        });
  }

  void start() {
    thread.start();
  }

  long queuedBytes() {
    return queuedBytes.get();
  }

  /** Enqueues a commit, or fails it. Never blocks. */
  void add(PendingCommit commit) {
    add(commit, Volunteers.NONE);
  }

  /** Like {@link #add(PendingCommit)}, but offers to let the calling thread write the queue. */
  void add(PendingCommit commit, Volunteers volunteers) {
    if (closing.get()) {
      commit.fail(StoreException.Kind.CLOSED, "the store is closed");
      return;
    }
    long bytes = commit.batch().bytes();
    long waiting = queuedBytes.addAndGet(bytes);
    // An empty queue accepts a batch of any size, so OVERLOADED is always retryable.
    if (waiting > options.commitQueueBytes() && waiting > bytes) {
      queuedBytes.addAndGet(-bytes);
      commit.fail(
          StoreException.Kind.OVERLOADED,
          "more than " + options.commitQueueBytes() + " bytes are in the commit queue");
      return;
    }
    queue.add(commit);
    // A lock holder checks the queue after unlocking, and then wakes the log thread.
    if (parked && logLock.get() == FREE && !offerToCaller(volunteers)) {
      LockSupport.unpark(thread);
    }
    if (ended) {
      rejectQueued();
    }
  }

  /** Offers inline execution. Rejection by a full or stopped executor leaves the commit queued. */
  private boolean offerToCaller(Volunteers volunteers) {
    try {
      return volunteers.take(drainInline, wake);
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  /**
   * Writes a commit on the calling thread if the log is idle and the commit needs only a write, a
   * sync and an insertion.
   *
   * @return true if the commit is complete, false if the caller must enqueue it
   */
  boolean tryWriteInline(PendingCommit commit) {
    if (!queue.isEmpty() || !tryLockLog(commit.durability())) {
      return false;
    }
    boolean written = false;
    try {
      if (queue.isEmpty() && !closing.get() && !ended && engine.canWriteInline(List.of(commit))) {
        engine.write(List.of(commit));
        written = true;
      }
    } catch (RuntimeException | Error e) {
      engine.fail(new IOException("unexpected error during a commit: " + e, e));
      throw e;
    } finally {
      unlockLog();
    }
    return written;
  }

  private boolean tryLockLog(Durability durability) {
    boolean isUnsynced = durability != Durability.SYNC;
    int lockMode = isUnsynced ? HELD_BRIEFLY : HELD;
    return logLock.compareAndSet(FREE, lockMode) || (isUnsynced && spin(lockMode));
  }

  /** Spins for the log lock while it is held for an unsynced write. */
  private boolean spin(int lockMode) {
    try {
      if (spinning.incrementAndGet() > MAX_SPINNING) {
        return false;
      }
      long startNanos = System.nanoTime();
      while (logLock.get() != HELD
          && queue.isEmpty()
          && System.nanoTime() - startNanos < SPIN_NANOS) {
        if (logLock.compareAndSet(FREE, lockMode)) {
          return true;
        }
        Thread.onSpinWait();
      }
      return false;
    } finally {
      spinning.decrementAndGet();
    }
  }

  /**
   * Writes the first queued group on the calling thread if it needs only a write, a sync and
   * insertions. The log thread handles the rest.
   */
  private void drainInline() {
    if (queue.isEmpty() || !logLock.compareAndSet(FREE, HELD)) {
      return; // the lock holder checks the queue after unlocking
    }
    List<PendingCommit> first = new ArrayList<>();
    try {
      if (!ended) {
        long bytes = peekGroup(first);
        if (engine.canWriteInline(first)) {
          first.forEach(commit -> queue.remove());
          queuedBytes.addAndGet(-bytes);
          engine.write(first);
        }
      }
    } catch (RuntimeException | Error e) {
      engine.fail(new IOException("unexpected error during a commit: " + e, e));
      first.forEach(
          commit ->
              commit.fail(
                  StoreException.Kind.FAILED, "the caller thread that was writing the log failed"));
      throw e;
    } finally {
      unlockLog();
    }
  }

  /**
   * Collects a group from the head of the queue and returns its size. Other threads only append.
   */
  private long peekGroup(List<PendingCommit> first) {
    long bytes = 0;
    for (PendingCommit commit : queue) {
      long more = commit.batch().bytes();
      if (!first.isEmpty() && bytes + more > groupBytes()) {
        break;
      }
      first.add(commit);
      bytes += more;
    }
    return bytes;
  }

  private void wake() {
    LockSupport.unpark(thread);
  }

  private void unlockLog() {
    logLock.set(FREE);
    if (!queue.isEmpty() || closing.get() || (parkedIndefinitely && engine.hasMaintenanceWork())) {
      LockSupport.unpark(thread);
    }
  }

  /**
   * Requests a flush up to a sequence number, and waits briefly for background progress.
   *
   * @return whether the thread was interrupted
   */
  @SuppressWarnings("WaitNotInLoop") // the caller rechecks its condition
  boolean flushUpTo(long wanted) {
    flushTarget.accumulateAndGet(wanted, Math::max);
    LockSupport.unpark(thread);
    synchronized (progress) {
      try {
        progress.wait(STALL_CHECK_MILLIS);
        return false;
      } catch (InterruptedException e) {
        return true;
      }
    }
  }

  private void rotateForCheckpoint() {
    long wanted = flushTarget.get();
    if (wanted > 0) {
      engine.rotateUpTo(wanted);
      if (engine.isFlushed(wanted)) {
        flushTarget.compareAndSet(wanted, 0);
      }
    }
  }

  /** Wakes the threads that wait for background work. */
  void onBackgroundProgress() {
    synchronized (progress) {
      progress.notifyAll();
    }
  }

  /** Rejects new commits and waits for the queued ones to complete. */
  void close() {
    closing.set(true);
    LockSupport.unpark(thread);
    StoreBackgroundWorker.joinUninterruptibly(thread);
    ended = true;
    rejectQueued();
  }

  private void run() {
    long groupBytes = groupBytes();
    while (true) {
      if (!logLock.compareAndSet(FREE, HELD)) {
        awaitLogLock();
        continue;
      }
      rotateForCheckpoint();
      // Read before the queue, so that every commit submitted before the close is written.
      boolean wasClosing = closing.get();
      boolean worked = writeGroup(groupBytes);
      boolean retryReclaim = false;
      if (!worked) {
        if (wasClosing) {
          return; // keeps the lock, so that no other thread can write
        }
        engine.syncIfDue();
        retryReclaim = engine.reclaimSpace();
      }
      logLock.set(FREE);
      if (!worked) {
        sleep(retryReclaim);
      }
    }
  }

  private long groupBytes() {
    return Math.min(GROUP_BYTES, options.walSegmentBytes() / 4);
  }

  private boolean writeGroup(long groupBytes) {
    long bytes = 0;
    boolean sync = false;
    for (PendingCommit head = queue.peek();
        head != null && (group.isEmpty() || bytes + head.batch().bytes() <= groupBytes);
        head = queue.peek()) {
      queue.remove();
      group.add(head);
      bytes += head.batch().bytes();
      sync |= head.durability() == Durability.SYNC;
    }
    if (group.isEmpty()) {
      return false;
    }
    throttle(bytes);
    // Subtract first: once a commit is complete, its bytes must no longer count against the limit.
    queuedBytes.addAndGet(-bytes);
    if (!sync) {
      logLock.set(HELD_BRIEFLY);
    }
    engine.write(group);
    group.clear();
    return true;
  }

  /** Sleeps until there is something to do. */
  private void sleep(boolean retryReclaim) {
    parkedIndefinitely = !retryReclaim;
    parked = true;
    // Order matters. A writer that schedules a sync, finds the disk full or enqueues a commit
    // either sees the flags above or is seen below.
    long toSync = engine.nanosToSync();
    if (queue.isEmpty() && !closing.get() && !engine.isReclaimRequested()) {
      if (toSync >= 0) {
        parkedIndefinitely =
            false; // timed sleep: writers need not wake this thread for maintenance
        LockSupport.parkNanos(
            this, Math.min(toSync, retryReclaim ? RECLAIM_RETRY_NANOS : MAX_SLEEP_NANOS));
      } else {
        LockSupport.parkNanos(this, retryReclaim ? RECLAIM_RETRY_NANOS : MAX_SLEEP_NANOS);
      }
    }
    parked = false;
    parkedIndefinitely = false;
  }

  /** Parks while a caller holds the log lock. That caller wakes this thread if work remains. */
  private void awaitLogLock() {
    parkedIndefinitely = true;
    parked = true;
    if (logLock.get() != FREE) {
      LockSupport.parkNanos(this, RECLAIM_RETRY_NANOS);
    }
    parked = false;
    parkedIndefinitely = false;
  }

  /**
   * Applies backpressure: delays commits as background work falls behind, and finally stalls them.
   * The queue then fills and callers get OVERLOADED.
   */
  private void throttle(long bytes) {
    if (throttleDebtBytes == 0
        && engine.bytesPerSecond() == WriteThrottlePolicy.UNLIMITED
        && !engine.mustStall()) {
      return;
    }
    long startedAt = System.nanoTime();
    boolean interrupted = false;
    while (engine.mustStall()) {
      synchronized (progress) {
        try {
          progress.wait(STALL_CHECK_MILLIS);
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    throttleDebtBytes += bytes;
    pause();
    engine.stalled(System.nanoTime() - startedAt);
  }

  private void pause() {
    while (throttleDebtBytes > 0) {
      long rate = engine.bytesPerSecond();
      if (rate == WriteThrottlePolicy.UNLIMITED) {
        throttleDebtBytes = 0;
        return;
      }
      long nanos = (long) (throttleDebtBytes * 1e9 / rate);
      if (nanos < MIN_PAUSE_NANOS) {
        return;
      }
      long startNanos = System.nanoTime();
      LockSupport.parkNanos(this, Math.min(nanos, MAX_PAUSE_NANOS));
      throttleDebtBytes -= (long) ((System.nanoTime() - startNanos) * 1e-9 * rate);
    }
    throttleDebtBytes = Math.max(throttleDebtBytes, 0);
  }

  /** Fails the queued commits after the log thread has stopped. */
  private void rejectQueued() {
    Optional<IOException> failure = engine.failure();
    StoreException.Kind kind =
        failure.isPresent() ? StoreException.Kind.FAILED : StoreException.Kind.CLOSED;
    String message =
        failure.map(e -> "the store failed: " + e.getMessage()).orElse("the store is closed");
    for (PendingCommit commit = queue.poll(); commit != null; commit = queue.poll()) {
      queuedBytes.addAndGet(-commit.batch().bytes());
      commit.fail(kind, message);
    }
  }
}
