package io.troupe.osd.replicaset;

import io.troupe.actors.id.NodeId;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits the writes in flight to each member. A slow member delays writers briefly; it is then
 * skipped, and catches up later. Thread-safe.
 */
final class ReplicationFlowControl {
  static final int MAX_WRITES_IN_FLIGHT = 16;
  private static final Duration MAX_WAIT = Duration.ofMillis(300);
  private static final long BACKOFF_NANOS = Duration.ofSeconds(2).toNanos();

  private static final class MemberWindow {
    final Semaphore free = new Semaphore(MAX_WRITES_IN_FLIGHT);
    volatile long backoffUntil = System.nanoTime();
  }

  private final Map<NodeId, MemberWindow> windows = new ConcurrentHashMap<>();

  private MemberWindow of(NodeId member) {
    return windows.computeIfAbsent(member, m -> new MemberWindow());
  }

  /** Returns whether a write may be sent to the member. If so, {@link #release} must follow. */
  boolean tryAcquire(NodeId member) {
    MemberWindow memberWindow = of(member);
    if (memberWindow.free.tryAcquire()) {
      return true;
    }
    if (System.nanoTime() - memberWindow.backoffUntil < 0) {
      return false;
    }
    try {
      if (memberWindow.free.tryAcquire(MAX_WAIT.toNanos(), TimeUnit.NANOSECONDS)) {
        return true;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    memberWindow.backoffUntil = System.nanoTime() + BACKOFF_NANOS;
    return false;
  }

  int writesInFlight(NodeId member) {
    return MAX_WRITES_IN_FLIGHT - of(member).free.availablePermits();
  }

  void release(NodeId member) {
    of(member).free.release();
  }
}
