package io.troupe.transport;

import io.troupe.actors.carry.CallerRunsThread;
import java.nio.channels.DatagramChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.agrona.concurrent.Agent;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the duty cycle of a media driver so that a message between hosts needs few thread switches.
 * A thread that has published a message runs the cycle itself and so sends it. The driver's own
 * thread waits for packets, and passes what they bring to the subscriber without waking the
 * subscriber's thread. A lock admits one thread at a time to the cycle; publishers never wait for
 * it.
 */
final class MediaDriverLoop implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(MediaDriverLoop.class);

  /** Enough to send the largest message; a publisher leaves further work to the driver's thread. */
  private static final int MAX_PUBLISHER_CYCLES = 32;

  private static final long STOP_MILLIS = 5_000;

  private final MediaDriverIdleStrategy idle;
  private final ReentrantLock lock = new ReentrantLock();
  private final Thread thread = CallerRunsThread.forPoller(this::run, "stream-driver");
  private final AtomicLong sendCalls = new AtomicLong();
  private volatile BooleanSupplier subscriber = () -> false;
  private volatile boolean running = true;

  private volatile boolean keepsPortsBound;

  /** Whether data has arrived that the subscriber may not have seen. */
  private volatile boolean unread;

  /** Whether the last cycle found a socket's send buffer full. */
  private volatile boolean socketFull;

  /** Of all open sockets. Guarded by the lock while the driver runs. */
  private final List<SocketReadiness> sockets = new ArrayList<>();

  /** Null before the start and after the close. Guarded by the lock. */
  private @Nullable Agent driver;

  MediaDriverLoop(MediaDriverIdleStrategy idle) {
    this.idle = idle;
  }

  void start(Agent started) {
    driver = started;
    thread.start();
  }

  /**
   * Sets the function that polls the UDP subscriptions. The driver's thread calls it outside the
   * lock after data has arrived, and again for as long as it returns true. It must not wait for the
   * driver.
   */
  void deliverTo(BooleanSupplier poll) {
    subscriber = poll;
  }

  /**
   * From now on, all sockets that peers send to stay open even while they have no stream. Only for
   * a server's driver: a client's has such a socket for each connection.
   */
  void keepPortsBound() {
    keepsPortsBound = true;
  }

  private void run() {
    while (running) {
      int work;
      lock.lock();
      try {
        work = cycle();
      } finally {
        lock.unlock();
      }
      if (unread) {
        unread = false;
        work++; // the next cycle tells the sender how much was consumed
        if (subscriber.getAsBoolean()) {
          unread = true;
        }
      }
      idle.idle(work, socketFull);
    }
  }

  /** Sends what has been published, on the calling thread if the driver is free. */
  void transmit() {
    // An interrupt would close the file channels that the driver opens for a new stream.
    if (Thread.currentThread().isInterrupted() || !lock.tryLock()) {
      wake();
      return;
    }
    int work = 1;
    try {
      for (int i = 0; i < MAX_PUBLISHER_CYCLES && work > 0; i++) {
        work = cycle();
      }
    } finally {
      lock.unlock();
    }
    if (work > 0 || unread || socketFull) {
      wake();
    }
  }

  private int cycle() {
    socketFull = false;
    if (driver == null) {
      return 0; // the closing driver removes its sockets without the lock
    }
    if (idle.isPollDue()) {
      // A mark lasts until the socket is read, which a busy sender does only in some cycles.
      sockets.forEach(SocketReadiness::markReadable);
    }
    try {
      return driver.doWork();
    } catch (Exception e) { // as Aeron's own runner: the driver continues with its next agent
      LOG.debug("event=driver-error", e);
      return 1;
    }
  }

  /** Makes the driver's thread run another cycle soon. Thread-safe. */
  void wake() {
    idle.wake();
  }

  /** The number of system calls that have sent datagrams for publications. */
  long sendCalls() {
    return sendCalls.get();
  }

  // ---- called by the endpoints, within a cycle

  void socketOpened(DatagramChannel socket, SocketReadiness readiness) {
    sockets.add(readiness);
    idle.listen(socket, readiness);
  }

  void socketClosed(SocketReadiness readiness) {
    sockets.remove(readiness);
    idle.releaseClosedSockets();
  }

  boolean keepsPortsBound() {
    return keepsPortsBound;
  }

  void received() {
    unread = true;
  }

  void wrote(boolean accepted) {
    if (accepted) {
      sendCalls.incrementAndGet();
    } else {
      socketFull = true;
    }
  }

  /** No cycle runs after this returns, so the driver can be closed. */
  @Override
  public void close() {
    running = false;
    lock.lock();
    try {
      driver = null;
    } finally {
      lock.unlock();
    }
    wake();
    try {
      if (!Thread.currentThread().equals(thread)) {
        thread.join(STOP_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
