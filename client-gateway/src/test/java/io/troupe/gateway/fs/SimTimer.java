package io.troupe.gateway.fs;

import io.troupe.gateway.io.Timer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;

/**
 * A deterministic scheduler that runs events one at a time, in an order that a seed chooses. Time
 * advances when no event is ready, and otherwise at random.
 */
public final class SimTimer extends Clock implements Timer {
  final Random random;
  private final List<Runnable> ready = new ArrayList<>();
  private final Queue<Due> timers = new PriorityQueue<>();
  private long lastTimer;
  private long nanos;

  /** In one of this many steps, time advances although an event is ready. */
  int stepsPerTimeAdvance = 20;

  private record Due(long nanos, long number, Runnable action) implements Comparable<Due> {
    @Override
    public int compareTo(Due other) {
      return nanos == other.nanos
          ? Long.compare(number, other.number)
          : Long.compare(nanos, other.nanos);
    }
  }

  public SimTimer(long seed) {
    random = new Random(seed);
  }

  /** Schedules an action for an arbitrary later step. */
  public void soon(Runnable action) {
    ready.add(action);
  }

  @Override
  public void after(Duration delay, Runnable action) {
    timers.add(new Due(nanos + delay.toNanos(), lastTimer++, action));
  }

  @Override
  public long nanos() {
    return nanos;
  }

  public void advance(Duration time) {
    nanos += time.toNanos();
  }

  /** Runs one event; returns false if none is left. */
  public boolean step() {
    if (!ready.isEmpty() && (timers.isEmpty() || random.nextInt(stepsPerTimeAdvance) > 0)) {
      ready.remove(random.nextInt(ready.size())).run();
      return true;
    }
    if (timers.isEmpty()) {
      return false;
    }
    Due next = timers.remove();
    nanos = Math.max(nanos, next.nanos());
    next.action().run();
    return true;
  }

  public void run() {
    while (step()) {}
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochSecond(1_000_000, nanos);
  }

  @Override
  public ZoneId getZone() {
    return ZoneOffset.UTC;
  }

  @Override
  public Clock withZone(ZoneId zone) {
    return this;
  }
}
