package io.troupe.gateway.backlog;

import io.troupe.actors.delegation.Reserved;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.XLocSet;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.Forecast;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Inode numbers and OSD placements that the MRC has reserved in advance for new inodes of one
 * partition. Thread-safe.
 */
final class ReservedNumbers {
  /** Older placements may name OSDs that have become full or gone offline. */
  private static final long FRESH_NANOS = Duration.ofSeconds(1).toNanos();

  /** Consecutive numbers, and when they were asked for. */
  private record Run(long first, List<XLocSet> places, long sinceNanos) {
    long last() {
      return places.isEmpty() ? 0 : first + places.size() - 1;
    }
  }

  private final Backlogs.Around around;
  private final PartitionId partition;
  private Run current = new Run(0, List.of(), 0);
  private Optional<Run> next = Optional.empty();
  private int taken;
  private boolean hasPrefetched;
  private CompletableFuture<Boolean> asked = CompletableFuture.completedFuture(true);

  ReservedNumbers(Backlogs.Around around, PartitionId partition) {
    this.around = around;
    this.partition = partition;
  }

  synchronized Optional<Forecast.Place> take() {
    if (!hasFresh() && next.isPresent()) {
      current = next.get();
      next = Optional.empty();
      taken = 0;
      hasPrefetched = false;
    }
    if (!hasFresh()) {
      return Optional.empty();
    }
    taken++;
    return Optional.of(
        new Forecast.Place(current.first() + taken - 1, current.places().get(taken - 1)));
  }

  private boolean hasFresh() {
    return taken < current.places().size()
        && around.timer().nanos() - current.sinceNanos() <= FRESH_NANOS;
  }

  /**
   * Asks for the next run once a quarter of the current one is used, so that no create waits while
   * the MRC commits a batch. To be called without a monitor.
   */
  void prefetch() {
    synchronized (this) {
      if (hasPrefetched || next.isPresent() || taken <= current.places().size() / 4) {
        return;
      }
      hasPrefetched = true;
    }
    var unused = more();
  }

  /** Requests a run, unless a request is in flight; completes with whether one was granted. */
  CompletionStage<Boolean> more() {
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    long previous;
    synchronized (this) {
      if (!asked.isDone()) {
        return asked;
      }
      asked = answered;
      previous = next.orElse(current).last();
    }
    long nanos = around.timer().nanos();
    Instant when = around.clock().ownInstant();
    CompletionStage<Result<Reserved>> answer =
        around
            .cluster()
            .askVolume(
                partition, r -> new VolumeCommand.Reserve(r, around.hasQuotas(), previous, ""));
    var unused =
        answer.whenComplete(
            (result, failure) -> {
              if (result instanceof Result.Ok<Reserved>(Reserved given)) {
                around.clock().answered(when, given.at());
                got(given, nanos);
              }
              answered.complete(result instanceof Result.Ok<Reserved>);
            });
    return answered;
  }

  private synchronized void got(Reserved given, long nanos) {
    next = Optional.of(new Run(given.first(), given.places(), nanos));
  }
}
