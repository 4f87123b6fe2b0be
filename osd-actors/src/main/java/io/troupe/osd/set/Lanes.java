package io.troupe.osd.set;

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
final class Lanes {
  static final int WRITES = 16;
  private static final Duration PATIENCE = Duration.ofMillis(300);
  private static final long REST_NANOS = Duration.ofSeconds(2).toNanos();

  private static final class Lane {
    final Semaphore free = new Semaphore(WRITES);
    volatile long restsUntil = System.nanoTime();
  }

  private final Map<NodeId, Lane> lanes = new ConcurrentHashMap<>();

  private Lane of(NodeId member) {
    return lanes.computeIfAbsent(member, m -> new Lane());
  }

  /** Returns whether a write may be sent to the member. If so, {@link #leave} must follow. */
  boolean enter(NodeId member) {
    Lane lane = of(member);
    if (lane.free.tryAcquire()) {
      return true;
    }
    if (System.nanoTime() - lane.restsUntil < 0) {
      return false;
    }
    try {
      if (lane.free.tryAcquire(PATIENCE.toNanos(), TimeUnit.NANOSECONDS)) {
        return true;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    lane.restsUntil = System.nanoTime() + REST_NANOS;
    return false;
  }

  void leave(NodeId member) {
    of(member).free.release();
  }
}
