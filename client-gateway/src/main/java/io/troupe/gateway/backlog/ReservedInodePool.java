package io.troupe.gateway.backlog;

import io.troupe.actors.delegation.ReservedInodeRange;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.PartitionId;
import io.troupe.actors.volume.VolumeCommand;
import io.troupe.gateway.delegation.MetadataChangePredictor;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Inode numbers and OSD placements that the MRC has reserved in advance for new inodes of one
 * partition. Confined to the gateway actor.
 */
final class ReservedInodePool {
  /** Older placements may name OSDs that have become full or gone offline. */
  private static final long MAX_AGE_NANOS = Duration.ofSeconds(1).toNanos();

  /** Consecutive numbers, and when they were asked for. */
  private record Run(long first, List<ReplicaLocationList> placements, long sinceNanos) {
    long last() {
      return placements.isEmpty() ? 0 : first + placements.size() - 1;
    }
  }

  private final MetadataWriteBack.WriteBackContext context;
  private final PartitionId partition;
  private Run current = new Run(0, List.of(), 0);
  private Optional<Run> next = Optional.empty();
  private int usedCount;
  private boolean hasPrefetched;
  private boolean isWriteBackPermitted;
  private CompletableFuture<Boolean> pendingRequest = CompletableFuture.completedFuture(true);

  ReservedInodePool(MetadataWriteBack.WriteBackContext context, PartitionId partition) {
    this.context = context;
    this.partition = partition;
  }

  Optional<MetadataChangePredictor.Place> take() {
    if (!hasFresh() && next.isPresent()) {
      current = next.get();
      next = Optional.empty();
      usedCount = 0;
      hasPrefetched = false;
    }
    if (!hasFresh()) {
      return Optional.empty();
    }
    usedCount++;
    return Optional.of(
        new MetadataChangePredictor.Place(
            current.first() + usedCount - 1, current.placements().get(usedCount - 1)));
  }

  /** Whether a reservation has been granted, and the gate has not refused write-back since. */
  boolean isWriteBackPermitted() {
    return isWriteBackPermitted;
  }

  /** Notes the reply to a request that prepares write-back. */
  void noteRefusal(Result<?> reply) {
    if (reply instanceof Result.Failed<?> f && f.errno() == Errno.EOPNOTSUPP) {
      isWriteBackPermitted = false;
    }
  }

  private boolean hasFresh() {
    return usedCount < current.placements().size()
        && context.timer().nanos() - current.sinceNanos() <= MAX_AGE_NANOS;
  }

  /**
   * Asks for the next run once a quarter of the current one is used, so that no create waits while
   * the MRC commits a batch.
   */
  void prefetch() {
    if (hasPrefetched || next.isPresent() || usedCount <= current.placements().size() / 4) {
      return;
    }
    hasPrefetched = true;
    var unused = requestMore();
  }

  /** Requests a run, unless a request is in flight; completes with whether one was granted. */
  CompletionStage<Boolean> requestMore() {
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    if (!pendingRequest.isDone()) {
      return pendingRequest;
    }
    pendingRequest = answered;
    long previous = next.orElse(current).last();
    long nanos = context.timer().nanos();
    Instant when = context.clock().localInstant();
    CompletionStage<Result<ReservedInodeRange>> answer =
        context
            .cluster()
            .askVolume(
                partition, r -> new VolumeCommand.Reserve(r, context.hasQuotas(), previous, ""));
    var unused =
        answer.whenComplete(
            (result, failure) -> {
              if (result instanceof Result.Ok<ReservedInodeRange>(ReservedInodeRange granted)) {
                context.clock().onReply(when, granted.at());
                next = Optional.of(new Run(granted.first(), granted.places(), nanos));
                isWriteBackPermitted = true;
              } else if (result != null) {
                noteRefusal(result);
              }
              answered.complete(result instanceof Result.Ok<ReservedInodeRange>);
            });
    return answered;
  }
}
