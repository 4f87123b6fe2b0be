package io.troupe.osd.replicaset;

import io.troupe.actors.carry.CallerRunsThread;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The writes in flight to one member. Within a site their age limits them too, because on a slow
 * link a full window would outlast their timeout. Thread-safe.
 */
final class ReplicationWindow {
  static final long MAX_QUEUEING_NANOS = Duration.ofMillis(300).toNanos();

  /** Keeps a slow link busy. */
  private static final long MIN_BYTES = 2 << 20;

  private static final long BACKOFF_NANOS = Duration.ofSeconds(2).toNanos();

  /** The longest wait for room, because the client's write has a deadline. */
  static final Duration MAX_WAIT = Duration.ofMillis(1_500);

  private final LongSupplier nanos;

  /** When each write was sent. Replies are assumed to come in this order. */
  private final Deque<Long> sentNanos = new ArrayDeque<>();

  private long bytesInFlight;
  private long replies;
  private long lastDelayNanos;
  private long backoffUntil;

  ReplicationWindow(LongSupplier nanos) {
    this.nanos = nanos;
    this.backoffUntil = nanos.getAsLong();
  }

  synchronized boolean tryAcquire(long bytes, int maxWrites, boolean isRemote) {
    if (sentNanos.size() >= maxWrites
        || (!isRemote && bytesInFlight >= MIN_BYTES && oldestAgeNanos() > MAX_QUEUEING_NANOS)) {
      return false;
    }
    sentNanos.add(nanos.getAsLong());
    bytesInFlight += bytes;
    return true;
  }

  /** Waits for room while replies keep coming, unless a wait has failed recently. */
  synchronized boolean acquire(long bytes, int maxWrites, boolean isRemote, Duration maxWait) {
    long start = nanos.getAsLong();
    long deadline = start + maxWait.toNanos();
    while (!tryAcquire(bytes, maxWrites, isRemote)) {
      long now = nanos.getAsLong();
      if (now - backoffUntil < 0) {
        return false;
      }
      if (now - deadline >= 0) {
        backoffUntil = now + BACKOFF_NANOS;
        return false;
      }
      long before = replies;
      CallerRunsThread.beforeWaiting();
      try {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - now);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      }
      if (replies != before) { // a long queue takes several replies to drain
        deadline =
            start + Math.min(MAX_WAIT.toNanos(), nanos.getAsLong() - start + maxWait.toNanos());
      }
    }
    return true;
  }

  synchronized void release(long bytes, boolean isStored) {
    long delayNanos = nanos.getAsLong() - sentNanos.remove();
    lastDelayNanos = isStored ? delayNanos : 0;
    replies += isStored ? 1 : 0;
    bytesInFlight -= bytes;
    notifyAll();
  }

  private long oldestAgeNanos() {
    return sentNanos.isEmpty() ? 0 : nanos.getAsLong() - sentNanos.element();
  }

  /** How long the member took for its last write; 0 if that has failed. */
  synchronized long delayNanos() {
    return lastDelayNanos;
  }

  synchronized int writesInFlight() {
    return sentNanos.size();
  }

  synchronized long bytesInFlight() {
    return bytesInFlight;
  }
}
