package io.troupe.osd.replica;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.Random;

/**
 * Holds the events of one {@link SimReplicaEntity} for a simulator that chooses each step itself.
 */
class SimReplicaMailbox implements SimReplicaEntity.Host {
  private final Deque<Runnable> events = new ArrayDeque<>();
  private final Deque<Runnable> reads = new ArrayDeque<>();
  private Optional<Runnable> timer = Optional.empty();

  @Override
  public void soon(Runnable event) {
    events.add(event);
  }

  @Override
  public void setTimer(Duration delay, Runnable event) {
    timer = Optional.of(event);
  }

  @Override
  public void read(Runnable read, Runnable done) {
    reads.add(
        () -> {
          read.run();
          done.run();
        });
  }

  /** Runs one event or read. Returns false if there is none. */
  boolean step(Random random) {
    Runnable next =
        (events.isEmpty() || (!reads.isEmpty() && random.nextBoolean()) ? reads : events).poll();
    if (next != null) {
      next.run();
    }
    return next != null;
  }

  /** Fires the timer. Returns false if it is not set. */
  boolean fireTimer() {
    Optional<Runnable> due = timer;
    timer = Optional.empty();
    due.ifPresent(Runnable::run);
    return due.isPresent();
  }

  @Override
  public String toString() {
    return "events " + events.size() + " reads " + reads.size();
  }
}
