package io.troupe.mrc.volume;

import io.troupe.gateway.io.Timer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/** What happens in a simulation, in the order of a time that passes only so. */
final class SimEvents extends Clock implements Timer {
  private record Due(long nanos, long number, Runnable action) {}

  final SplittableRandom random;
  private final Queue<Due> due =
      new PriorityQueue<>(Comparator.comparingLong(Due::nanos).thenComparingLong(Due::number));
  private long numbers;
  private long nanos;

  SimEvents(long seed) {
    random = new SplittableRandom(seed);
  }

  boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }

  /** No two are the same. */
  long moment() {
    return ++numbers;
  }

  /** Some time within so many milliseconds. */
  void within(int millis, Runnable action) {
    after(Duration.ofNanos(random.nextLong(millis * 1_000_000L)), action);
  }

  void runUntil(BooleanSupplier isOver, Duration limit) {
    while (!isOver.getAsBoolean()) {
      Due next = due.remove();
      nanos = next.nanos();
      if (nanos > limit.toNanos()) {
        throw new AssertionError("not over after " + limit);
      }
      next.action().run();
    }
  }

  @Override
  public void after(Duration delay, Runnable action) {
    due.add(new Due(nanos + delay.toNanos(), moment(), action));
  }

  @Override
  public long nanos() {
    return nanos;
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
