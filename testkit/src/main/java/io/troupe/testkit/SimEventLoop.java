package io.troupe.testkit;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The clock and the scheduler of the simulators. It runs events one at a time, and one random
 * generator decides their order, so a seed repeats its run. Time advances only between events.
 */
public class SimEventLoop extends Clock {
  private static final long START_EPOCH_SECOND = 1_000_000;
  private static final boolean TRACES = Boolean.getBoolean("trace");

  private record Due(long nanos, long number, Runnable action) {}

  public final RandomGenerator random;

  /** In one of this many steps, a timer overtakes the events that {@link #soon} has queued. */
  public int stepsPerTimeAdvance = 20;

  private final List<Runnable> ready = new ArrayList<>();
  private final Queue<Due> due =
      new PriorityQueue<>(Comparator.comparingLong(Due::nanos).thenComparingLong(Due::number));
  private long numbers;
  private long nanos;

  public SimEventLoop(long seed) {
    this(new SplittableRandom(seed));
  }

  public SimEventLoop(RandomGenerator random) {
    this.random = random;
  }

  public boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }

  /** Draws no random number for 0, so that an unused fault leaves a seed its run. */
  public boolean chance(int percent) {
    return percent > 0 && random.nextInt(100) < percent;
  }

  public <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** Returns a unique, increasing logical timestamp. */
  public long moment() {
    return ++numbers;
  }

  /** The number of timers and logical timestamps so far. */
  public long moments() {
    return numbers;
  }

  /** Schedules an action at a random time within that many milliseconds. */
  public void within(int millis, Runnable action) {
    after(Duration.ofNanos(random.nextLong(millis * 1_000_000L)), action);
  }

  /** Schedules an action. Actions that are due at the same time run in the order of these calls. */
  public void after(Duration delay, Runnable action) {
    due.add(new Due(nanos + delay.toNanos(), moment(), action));
  }

  public void afterMicros(long micros, Runnable action) {
    after(Duration.ofNanos(micros * 1_000), action);
  }

  /** Schedules an action for an arbitrary later step. */
  public void soon(Runnable action) {
    ready.add(action);
  }

  /** Runs one event; returns false if none is left. */
  public boolean step() {
    if (!ready.isEmpty() && (due.isEmpty() || !oneIn(stepsPerTimeAdvance))) {
      ready.remove(random.nextInt(ready.size())).run();
      return true;
    }
    if (due.isEmpty()) {
      return false;
    }
    Due next = due.remove();
    nanos = Math.max(nanos, next.nanos());
    next.action().run();
    return true;
  }

  /** Runs one event, and fails if none is left. */
  public void runNext() {
    if (!step()) {
      throw new AssertionError("the simulation is stuck: no event is left");
    }
  }

  /** Runs until no event is left. */
  public void run() {
    while (step()) {}
  }

  /** Runs until the condition holds, and fails once {@link #nanos} exceeds the limit. */
  public void runUntil(BooleanSupplier isOver, Duration limit) {
    while (!isOver.getAsBoolean()) {
      runNext();
      if (nanos > limit.toNanos()) {
        throw new AssertionError("the simulation has not finished after " + limit);
      }
    }
  }

  /** Runs all timers that are due within that time, and advances the clock to its end. */
  public void runFor(Duration time) {
    long end = nanos + time.toNanos();
    while (!due.isEmpty() && due.element().nanos() <= end) {
      runNext();
    }
    nanos = Math.max(nanos, end);
  }

  /** Advances the clock without running an event, so timers may fire late. */
  public void advance(Duration time) {
    nanos += time.toNanos();
  }

  /** The time since the start of the simulation. */
  public long nanos() {
    return nanos;
  }

  /** The {@link #instant} in microseconds. */
  public long epochMicros() {
    return START_EPOCH_SECOND * 1_000_000 + nanos / 1_000;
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
  public Instant instant() {
    return Instant.ofEpochSecond(START_EPOCH_SECOND, nanos);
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
