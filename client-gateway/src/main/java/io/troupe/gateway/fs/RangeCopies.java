package io.troupe.gateway.fs;

import io.troupe.actors.directory.Protocol;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.gateway.content.Flush;
import io.troupe.gateway.content.Flushing;
import io.troupe.gateway.content.OpenInode;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.opens.Handles;
import io.troupe.gateway.ports.ClusterPort;
import io.troupe.gateway.ports.Mrc;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Asks the node of a destination OSD to copy a range. There is one attempt. After any failure the
 * caller copies the data itself, but only once that node can no longer write.
 */
record RangeCopies(
    ClusterPort cluster,
    Mrc mrc,
    Handles files,
    AttributeCalls attributes,
    Flush flush,
    Timer timer,
    Clock clock) {
  /** The client copies a smaller range faster than a node can do two opens and an fsync. */
  private static final long LEAST_BYTES = 4 << 20;

  private static final Duration BEGINS_WITHIN = Duration.ofSeconds(3);

  /** Includes one second for clock skew. */
  private static final Duration IS_OVER =
      BEGINS_WITHIN.plus(ReplicaCommand.CopyRange.WRITE_LIMIT).plusSeconds(1);

  CompletionStage<Result<Long>> copy(
      long fromHandle, long fromOffset, long toHandle, long toOffset, long length) {
    OpenInode from = files.ofHandle(fromHandle);
    OpenInode to = files.ofHandle(toHandle);
    if (from == null || to == null) {
      return CompletableFuture.completedFuture(Handles.none(from == null ? fromHandle : toHandle));
    }
    if (Math.min(length, from.content().sizeBytes() - fromOffset) < LEAST_BYTES
        || mrc.isRelaxed() // a relaxed mount would not notice its own change
        || cluster.isLimited() // the node would use its own permissions
        || cluster.view().protocol() < Protocol.DELEGATIONS) {
      return CompletableFuture.completedFuture(byCaller());
    }
    // Flush first, so that no write replay can overwrite the copy.
    return Flush.together(List.of(flush.of(from, Flushing.CLOSE), flush.of(to, Flushing.CLOSE)))
        .thenCompose(
            flushed ->
                flushed instanceof Result.Ok<Done>
                    ? mrc.across()
                        .behindDeferred(
                            to.file().partition(),
                            () -> ask(from, fromOffset, to, toOffset, length))
                    : CompletableFuture.completedFuture(byCaller()))
        .thenCompose(copied -> attributes.get(to.file().inode()).thenApply(seen -> copied));
  }

  private static Result<Long> byCaller() {
    return Result.failed(Errno.EOPNOTSUPP);
  }

  private CompletionStage<Result<Long>> ask(
      OpenInode from, long fromOffset, OpenInode to, long toOffset, long length) {
    ReplicaLocation place = to.content().target().xlocs().first();
    OsdId osd = place.osdOf(toOffset / place.striping().objectSizeBytes());
    long over = timer.nanos() + IS_OVER.toNanos();
    long until = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant().plus(BEGINS_WITHIN));
    CompletionStage<Result<Long>> answer =
        cluster.askReplica(
            osd,
            to.file(),
            r ->
                new ReplicaCommand.CopyRange(
                    from.file().inode(), fromOffset, toOffset, length, until, r),
            IS_OVER);
    return answer.thenCompose(
        copied -> {
          if (!(copied instanceof Result.Failed<Long> f)) {
            return CompletableFuture.completedFuture(copied);
          }
          CompletableFuture<Result<Long>> left = new CompletableFuture<>();
          timer.after(
              Duration.ofNanos(
                  f.errno() == Errno.ETIMEDOUT ? Math.max(0, over - timer.nanos()) : 0),
              () -> left.complete(byCaller()));
          return left;
        });
  }
}
