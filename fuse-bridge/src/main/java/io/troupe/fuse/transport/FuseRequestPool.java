package io.troupe.fuse.transport;

import io.troupe.actors.time.Deadline;
import io.troupe.fuse.libc.MmapAllocator;
import java.lang.foreign.Arena;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The buffers of the requests in flight. The one given back last is taken first: its memory is in
 * the cache, and memory that no burst ever needed is never touched.
 *
 * <p>The kernel has one queue for all files, so a request can be reached only by reading all that
 * precede it. Stalled requests, such as those for an offline OSD, therefore do not count towards
 * the limit: the pool replaces their buffers from a bounded reserve, and releases that memory when
 * they are answered.
 */
public final class FuseRequestPool implements AutoCloseable {
  /** Far above normal latency, so that a cluster that is merely busy still slows its callers. */
  private static final Duration STALLED_AFTER = Duration.ofSeconds(1);

  private static final long STALL_CHECK_MILLIS = 100;

  /** A small heap indicates a small machine, so the reserve is no larger than the heap. */
  public static final int RESERVE =
      (int) Math.min(1024, Runtime.getRuntime().maxMemory() / FuseRequest.MAX_PAYLOAD_BYTES);

  private final Arena arena = Arena.ofShared();
  private final MountActivity activity = new MountActivity();
  private final SlowRequestLog slowRequests = new SlowRequestLog();
  private final int limit;
  private final long stalledAfterNanos;

  /** The buffers that are free or taken. */
  private final List<FuseRequest> active = new ArrayList<>();

  private final Deque<FuseRequest> free = new ArrayDeque<>();

  /** The other buffers, which occupy only address space. */
  private final Deque<FuseRequest> reserve = new ArrayDeque<>();

  public FuseRequestPool(int limit) {
    this(limit, RESERVE, STALLED_AFTER);
  }

  FuseRequestPool(int limit, int reserved, Duration stalledAfter) {
    this.limit = limit;
    this.stalledAfterNanos = stalledAfter.toNanos();
    for (int i = 0; i < limit + reserved; i++) {
      (i < limit ? free : reserve)
          .push(new FuseRequest(this, MmapAllocator.map(FuseRequest.MEMORY_BYTES, arena)));
    }
    active.addAll(free);
  }

  MountActivity activity() {
    return activity;
  }

  SlowRequestLog slowRequests() {
    return slowRequests;
  }

  /** Takes a buffer. At the limit, waits until a request is answered or stalls. */
  synchronized FuseRequest acquire() throws InterruptedException {
    while (free.isEmpty()) {
      if (!reserve.isEmpty() && active.size() - countStalled() < limit) {
        active.add(reserve.pop());
        return active.getLast();
      }
      wait(STALL_CHECK_MILLIS);
    }
    return free.pop();
  }

  private int countStalled() {
    long threshold = slowRequests.now() - stalledAfterNanos;
    int stalled = 0;
    for (FuseRequest request : active) {
      if (request.isPendingSince(threshold)) {
        stalled++;
      }
    }
    return stalled;
  }

  synchronized void release(FuseRequest request) {
    if (active.size() <= limit || active.size() - countStalled() <= limit) {
      free.push(request);
    } else {
      active.remove(request);
      request.releaseMemory();
      reserve.push(request);
    }
    // Wakes both the readers and the threads that wait for the pool to drain.
    notifyAll();
  }

  /** Waits until all buffers have been released. Returns false on timeout. */
  public boolean awaitAll(Duration limit) throws InterruptedException {
    return awaitAllBut(0, limit);
  }

  /**
   * Like {@link #awaitAll}, but tolerates that many buffers in use: each running reader holds one.
   */
  public synchronized boolean awaitAllBut(int taken, Duration limit) throws InterruptedException {
    Deadline deadline = Deadline.after(limit);
    while (free.size() + taken < active.size()) {
      if (deadline.hasExpired()) {
        return false;
      }
      TimeUnit.NANOSECONDS.timedWait(this, deadline.remainingNanos());
    }
    return true;
  }

  /** Frees the memory. All buffers must have been released; see {@link #awaitAll}. */
  @Override
  public void close() {
    synchronized (this) {
      if (free.size() < active.size()) {
        throw new IllegalStateException(
            "cannot free the FUSE buffers: "
                + (active.size() - free.size())
                + " requests are in flight");
      }
    }
    arena.close();
  }
}
