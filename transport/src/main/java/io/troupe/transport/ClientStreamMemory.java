package io.troupe.transport;

import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;

/**
 * Grants shared memory to the connections of one client. If there is too little, it closes idle
 * connections, and new ones wait in turn. Thread-safe; the methods that reserve may block.
 */
final class ClientStreamMemory {
  private static final long MAX_WAIT_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Map<Path, SharedMemorySpace> spaces = new ConcurrentHashMap<>();
  private final ReentrantLock turn = new ReentrantLock(true);
  private final Collection<OsdLink> links;

  private final BufferPool remainders;
  private volatile int enlarged;
  private volatile long shortUntilNanos = System.nanoTime();

  /** Observes a live view of the client's links. */
  ClientStreamMemory(Collection<OsdLink> links, ObjectStreamSettings settings) {
    this.links = links;

    this.remainders = new BufferPool(settings.memoryBytes());
  }

  /** The buffers for {@link PiecewiseFrameSender}. */
  BufferPool remainders() {
    return remainders;
  }

  /** The longest term that this client allows a connection whose terms have the given length. */
  int fairShare(int current) {
    return TermLengths.fairShare(enlarged + (current > TermLengths.LIGHT ? 0 : 1));
  }

  /** Whether new connections are waiting for memory. */
  boolean hasWaiters() {
    return turn.isLocked();
  }

  /** Records that a driver had no room to start. */
  void onShortage() {
    shortUntilNanos = System.nanoTime() + MAX_WAIT_NANOS;
  }

  boolean isShort() {
    return hasWaiters() || System.nanoTime() - shortUntilNanos < 0;
  }

  /**
   * Reserves the first streams of a connection, and returns their term length.
   *
   * @param isWanted ends the wait by returning false
   * @throws IllegalStateException with the remedy, if no memory becomes free
   */
  int reserveFirst(Path directory, boolean isResizable, BooleanSupplier isWanted) {
    SharedMemorySpace space = spaces.computeIfAbsent(directory, SharedMemorySpace::new);
    long free = space.free();
    int term = isResizable ? TermLengths.light(free) : TermLengths.MAX;
    long bytes = TermLengths.connectionBytes(term);
    if (free - bytes < TermLengths.HEADROOM_BYTES) {
      closeLeastRecentlyUsed(); // early, because Aeron takes seconds to free the memory
    }
    if (!hasWaiters() && space.tryReserve(bytes)) {
      return term;
    }
    long deadline = System.nanoTime() + MAX_WAIT_NANOS;
    turn.lock();
    try {
      while (!space.tryReserve(bytes)) {
        if (bytes > space.total() || !isWanted.getAsBoolean() || System.nanoTime() - deadline > 0) {
          throw space.shortage(bytes);
        }
        for (int waiters = turn.getQueueLength(); waiters >= 0; waiters--) {
          closeLeastRecentlyUsed();
        }
        LockSupport.parkNanos(RETRY_NANOS);
      }
      return term;
    } finally {
      turn.unlock();
    }
  }

  /**
   * Reserves the streams that replace those of a connection, and returns their term length.
   *
   * @throws IllegalStateException if there is too little memory for a worthwhile change
   */
  synchronized int reserveReplacement(Path directory, int current, int wanted) {
    SharedMemorySpace space = spaces.computeIfAbsent(directory, SharedMemorySpace::new);
    long free = space.free();
    boolean grows = wanted > current;
    int limit =
        grows || wanted > TermLengths.LIGHT
            ? TermLengths.affordable(free, space.total(), 1)
            : TermLengths.light(free);
    int term = Math.min(wanted, limit);
    if (grows && term < StreamSizePolicy.MIN_GROWTH_FACTOR * current) {
      throw space.shortage(TermLengths.connectionBytes(wanted));
    }
    space.reserve(TermLengths.connectionBytes(term));
    return term;
  }

  private synchronized void closeLeastRecentlyUsed() {
    long now = System.nanoTime();
    OsdLink oldest = null;
    long longest = 0;
    for (OsdLink link : links) {
      long idle = link.idleNanos(now);
      if (idle > longest) {
        longest = idle;
        oldest = link;
      }
    }
    if (oldest != null) {
      oldest.retireIfIdle(now);
    }
  }

  /** To be called about once a second. */
  void sweep() {
    enlarged = (int) links.stream().filter(OsdLink::isEnlarged).count();
    remainders.trim();
  }
}
