package io.troupe.simulation;

import io.troupe.gateway.io.Timer;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs the events of a simulation in time order. Simulated time advances only from event to event.
 */
public final class SimEventLoop extends Clock implements Timer {
  private static final boolean TRACES = Boolean.getBoolean("trace");

  private record Due(long nanos, long number, Runnable action) {}

  public final long seed;
  public final SplittableRandom random;
  private final Queue<Due> due =
      new PriorityQueue<>(Comparator.comparingLong(Due::nanos).thenComparingLong(Due::number));
  private long numbers;
  private long nanos;

  public SimEventLoop(long seed) {
    this.seed = seed;
    random = new SplittableRandom(seed);
  }

  public boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }

  public <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns a unique, increasing logical timestamp. */
  public long moment() {
    return ++numbers;
  }

  /** Schedules an action at a random time within that many milliseconds. */
  public void within(int millis, Runnable action) {
    after(Duration.ofNanos(random.nextLong(millis * 1_000_000L)), action);
  }

  public void runUntil(BooleanSupplier isOver, Duration limit) {
    while (!isOver.getAsBoolean()) {
      Due next = due.remove();
      nanos = next.nanos();
      if (nanos > limit.toNanos()) {
        throw new AssertionError("not over after " + limit);
      }
      next.action().run();
    }
  }

  /** Prints a line with the simulated time if the test runs with {@code -Dtrace=true}. */
  public void trace(Object... words) {
    if (TRACES) {
      System.out.printf(
          "%10.6f %s%n",
          nanos / 1e9, Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ")));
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
