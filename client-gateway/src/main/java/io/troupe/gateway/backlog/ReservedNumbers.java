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

/** Numbers for new inodes of one partition, which the MRC has given in advance. Thread-safe. */
final class ReservedNumbers {
  /** Then OSDs may have become full, or gone. */
  private static final long FRESH_NANOS = Duration.ofSeconds(1).toNanos();

  private final Backlogs.Around around;
  private final PartitionId partition;
  private List<XLocSet> places = List.of();
  private long first;
  private int taken;
  private long sinceNanos;
  private CompletableFuture<Boolean> asked = CompletableFuture.completedFuture(true);

  ReservedNumbers(Backlogs.Around around, PartitionId partition) {
    this.around = around;
    this.partition = partition;
  }

  synchronized Optional<Forecast.Place> take() {
    if (taken == places.size() || around.timer().nanos() - sinceNanos > FRESH_NANOS) {
      return Optional.empty();
    }
    taken++;
    return Optional.of(new Forecast.Place(first + taken - 1, places.get(taken - 1)));
  }

  /** Asks once, unless that is under way; completes with whether there are some. */
  CompletionStage<Boolean> more() {
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    long previous;
    synchronized (this) {
      if (!asked.isDone()) {
        return asked;
      }
      asked = answered;
      previous = places.isEmpty() ? 0 : first + places.size() - 1;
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
    places = given.places();
    first = given.first();
    taken = 0;
    sinceNanos = nanos;
  }
}
