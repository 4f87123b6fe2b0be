package io.troupe.transport;

import io.aeron.protocol.DataHeaderFlyweight;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * How a media driver's thread waits. Its sleeps double while there is no work, and a packet or a
 * call of {@link #wake} ends them. Only that thread calls {@link #idle}; the other methods are
 * thread-safe.
 */
final class MediaDriverIdleStrategy implements AutoCloseable {
  /** Cycles without work before a sleep: Aeron reports a gap two cycles after it has seen it. */
  static final int SPINS = 1;

  /** The shortest time that a selector can wait. */
  private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);

  /**
   * The first sleep after a small message. A shorter one would often end just before the next
   * message.
   */
  private static final long LIGHT_TRAFFIC_SLEEP_NANOS = 4 * MILLI;

  /**
   * Aeron counts each byte of a datagram as a unit of work, but each window update within a host as
   * only one. Less work than this, which includes a heartbeat, may therefore be bulk traffic too.
   */
  private static final int MIN_LIGHT_WORK = 2 * DataHeaderFlyweight.HEADER_LENGTH;

  private static final int MAX_LIGHT_WORK = 16 << 10;

  /** After this many cycles without a selection, all sockets count as readable. */
  static final int CYCLES_PER_POLL = 8;

  /** How often in a row a readable socket may bring no work before the thread sleeps anyway. */
  private static final int MAX_FUTILE_WAKEUPS = 10;

  private final AtomicInteger remotePeers;
  private final long minSleepNanos;
  private final long maxSleepNanos;
  private final Selector selector;
  private volatile @Nullable Thread thread;
  private volatile boolean selects;
  private volatile boolean woken;

  /** Publishers count their cycles too. */
  private final AtomicInteger cyclesSincePoll = new AtomicInteger();

  private long workSinceSleep;
  private int tries;
  private int futileWakeups;
  private long sleepNanos;

  /**
   * Opens a selector.
   *
   * @param remotePeers the number of UDP connections; while there are any, a packet ends each sleep
   */
  MediaDriverIdleStrategy(AtomicInteger remotePeers, long minSleepNanos, long maxSleepNanos) {
    this.remotePeers = remotePeers;
    this.minSleepNanos = minSleepNanos;
    this.maxSleepNanos = maxSleepNanos;
    this.sleepNanos = minSleepNanos;
    try {
      this.selector = Selector.open();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Packets of this channel end a sleep from now on, and mark the socket as readable. */
  void listen(DatagramChannel channel, SocketReadiness readiness) {
    try {
      channel.register(selector, SelectionKey.OP_READ, readiness);
    } catch (ClosedChannelException e) {
      throw new UncheckedIOException(e);
    }
    wake(); // a selection in progress does not include the channel
  }

  /** Frees the ports of closed sockets, which stay bound until the selector's next selection. */
  void releaseClosedSockets() {
    wake(); // a selection in progress holds the selector's lock
    try {
      int unused = selector.selectNow(key -> {});
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    wake(); // the selection may have consumed a wake-up that was meant for the driver's thread
  }

  /**
   * Called before each duty cycle, on any thread. Returns whether all sockets must count as
   * readable, because the driver has been too busy to select.
   */
  boolean isPollDue() {
    boolean isDue = cyclesSincePoll.incrementAndGet() >= CYCLES_PER_POLL;
    if (isDue) {
      cyclesSincePoll.set(0);
    }
    return isDue;
  }

  /**
   * Called after each duty cycle.
   *
   * @param socketFull whether a send has to be tried again soon
   */
  void idle(int workCount, boolean socketFull) {
    if (workCount > 0) {
      workSinceSleep += workCount;
      tries = 0;
      futileWakeups = 0;
      sleepNanos = minSleepNanos;
      return;
    }
    if (tries < SPINS) {
      tries++;
      return;
    }
    if (thread == null) {
      thread = Thread.currentThread();
    }
    if (futileWakeups > MAX_FUTILE_WAKEUPS
        || (sleepNanos < MILLI && (socketFull || remotePeers.get() == 0))) {
      futileWakeups = 0;
      if (!woken) {
        LockSupport.parkNanos(sleepNanos);
      }
      cyclesSincePoll.set(CYCLES_PER_POLL);
    } else {
      boolean isLight =
          workSinceSleep >= MIN_LIGHT_WORK && workSinceSleep < MAX_LIGHT_WORK && !socketFull;
      sleepNanos = Math.max(sleepNanos, isLight ? LIGHT_TRAFFIC_SLEEP_NANOS : MILLI);
      select(TimeUnit.NANOSECONDS.toMillis(sleepNanos));
    }
    workSinceSleep = 0;
    // A publisher that ran the driver may have left a full socket, which is to be tried again soon.
    sleepNanos = woken ? minSleepNanos : Math.min(2 * sleepNanos, maxSleepNanos);
    // The waker has published its work before the call, so the next cycle finds it.
    woken = false;
  }

  private void select(long millis) {
    selects = true;
    try {
      if (!woken) {
        if (selector.select(key -> ((SocketReadiness) key.attachment()).markReadable(), millis)
            > 0) {
          futileWakeups++;
        }
        cyclesSincePoll.set(0);
      }
    } catch (ClosedSelectorException e) {
      // The subscriber has closed the driver on this thread, whose loop ends now.
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      selects = false;
    }
  }

  /** Ends the current sleep, or skips the next one. */
  void wake() {
    if (Thread.currentThread().equals(thread)) {
      return; // it is doing work, and runs another cycle before it sleeps
    }
    woken = true;
    if (selects) {
      selector.wakeup();
    } else {
      LockSupport.unpark(thread);
    }
  }

  /** To be called after the driver is closed. */
  @Override
  public void close() {
    try {
      selector.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
