package io.troupe.transport;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client's single thread that polls its links. A failure closes only the affected link, and the
 * next request to that OSD opens a new one.
 *
 * <p>The media driver's thread polls in its place when data has arrived. For the links, "the
 * polling thread" is the thread that holds the lock.
 */
final class OsdLinkPoller implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(OsdLinkPoller.class);
  private static final long SWEEP_NANOS = 1_000_000_000;
  private static final long RETRY_NANOS = 100_000_000;
  private static final long STOP_TIMEOUT_MILLIS = 5_000;
  private static final long FAILED = -1;

  private final String closedMessage;
  private final Executor blocking;
  private final Runnable sweep;
  private final PollerIdleStrategy idle = new PollerIdleStrategy();
  private final List<OsdLink> links = new CopyOnWriteArrayList<>();
  private final AtomicBoolean running = new AtomicBoolean(true);
  private final ReentrantLock polling = new ReentrantLock();
  private final Thread thread;

  // Guarded by the lock.
  private long sweptNanos = System.nanoTime();
  private PollerIdleStrategy.Urgency urgency = PollerIdleStrategy.Urgency.NOTHING;

  /**
   * Creates a poller, which does nothing before {@link #start}.
   *
   * @param closedMessage the error message for requests that are pending at the close
   * @param blocking runs tasks that may wait for a driver
   * @param sweep runs once a second
   */
  OsdLinkPoller(String closedMessage, Executor blocking, Runnable sweep) {
    this.closedMessage = closedMessage;
    this.blocking = blocking;
    this.sweep = sweep;
    this.thread = Thread.ofPlatform().name("stream-client").daemon().unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  boolean isRunning() {
    return running.get();
  }

  /** Returns the idle strategy, through which the thread can be woken. */
  PollerIdleStrategy idle() {
    return idle;
  }

  /** Adds a link. If the poller is closed, closes the link and returns false. */
  boolean add(OsdLink link) {
    synchronized (links) {
      if (running.get()) {
        links.add(link);
        return true;
      }
    }
    link.close(closedMessage, blocking);
    return false;
  }

  int size() {
    return links.size();
  }

  private void run() {
    while (running.get()) {
      long work;
      PollerIdleStrategy.Urgency next;
      polling.lock();
      try {
        work = pollOrReport();
        next = urgency;
      } finally {
        polling.unlock();
      }
      if (work == FAILED) {
        LockSupport.parkNanos(RETRY_NANOS);
      } else {
        idle.idle(work, next);
      }
    }
    List<OsdLink> all;
    synchronized (links) {
      all = List.copyOf(links);
    }
    polling.lock();
    try {
      all.forEach(link -> link.close(closedMessage, blocking));
    } finally {
      polling.unlock();
    }
  }

  /** Polls once on the calling thread, to save a wake-up. Returns whether there was work. */
  boolean pollOnCaller() {
    if (!polling.tryLock()) {
      idle.wake();
      return false;
    }
    try {
      if (!running.get()) {
        return false;
      }
      long work = pollOrReport();
      if (work > 0) {
        idle.onProgress();
      }
      if (urgency == PollerIdleStrategy.Urgency.PRESSING) {
        idle.wakeFromLongSleep();
      }
      return work > 0;
    } finally {
      polling.unlock();
    }
  }

  private long pollOrReport() {
    try {
      long work = pollOnce(System.nanoTime());
      urgency = highestUrgency();
      return work;
    } catch (RuntimeException e) {
      LOG.error("event=poll-failed", e);
    } catch (Error e) {
      // The handler ends a node. A program that continues keeps a working client.
      thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
    }
    return FAILED;
  }

  private long pollOnce(long now) {
    long work = 0;
    for (OsdLink link : links) {
      work += poll(link, now);
    }
    if (now - sweptNanos > SWEEP_NANOS) {
      sweptNanos = now;
      sweep.run();
    }
    return work;
  }

  private long poll(OsdLink link, long now) {
    try {
      long work = link.poll(now);
      if (link.hasEnded()) {
        LOG.debug("event=connection-ended cause={}", link.endReason());
        end(link, "");
      }
      return work;
    } catch (RuntimeException | InternalError e) {
      // The JVM throws InternalError if a shared memory page cannot be allocated.
      LOG.error("event=connection-failed", e);
      end(link, e.toString());
      return 1;
    } catch (Error e) {
      end(link, e.toString());
      throw e;
    }
  }

  /** Closes a link at most once, so that shared resources are not released twice. */
  private void end(OsdLink link, String reason) {
    if (links.remove(link)) {
      link.close(reason, blocking);
    }
  }

  private PollerIdleStrategy.Urgency highestUrgency() {
    PollerIdleStrategy.Urgency maxUrgency = PollerIdleStrategy.Urgency.NOTHING;
    for (OsdLink link : links) {
      PollerIdleStrategy.Urgency o = link.urgency();
      maxUrgency = o.compareTo(maxUrgency) < 0 ? o : maxUrgency;
    }
    return maxUrgency;
  }

  /** Ends the thread, and with it all links. */
  @Override
  public void close() {
    synchronized (links) {
      running.set(false);
    }
    idle.wake();
    try {
      thread.join(STOP_TIMEOUT_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
