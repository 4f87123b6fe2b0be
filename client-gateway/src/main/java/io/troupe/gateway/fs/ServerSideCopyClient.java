package io.troupe.gateway.fs;

import static io.troupe.actors.ask.AsyncResultCombinators.allOf;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.ReplicaLocationList;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.gateway.data.FileFlusher;
import io.troupe.gateway.data.FlushDurabilityLevel;
import io.troupe.gateway.data.OpenInode;
import io.troupe.gateway.io.Timer;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.opens.OpenFileTable;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Asks the node of a destination OSD to copy a range. There is one attempt. After any failure the
 * result is EOPNOTSUPP, and the caller copies the data itself, but only once that node can no
 * longer write.
 */
record ServerSideCopyClient(
    ClusterRpcClient cluster,
    MetadataRpcClient mrc,
    OpenFileTable files,
    InodeAttributeOperations attributes,
    FileFlusher flusher,
    Timer timer,
    Clock clock) {
  /** The client copies a smaller range faster than a node can do two opens and an fsync. */
  private static final long MIN_BYTES = 4 << 20;

  private static final Duration START_DEADLINE = Duration.ofSeconds(3);

  /** Includes one second for clock skew. */
  private static final Duration MAX_DURATION =
      START_DEADLINE.plus(ReplicaCommand.CopyRange.WRITE_LIMIT).plusSeconds(1);

  CompletionStage<Result<Long>> copy(
      long fromHandle, long fromOffset, long toHandle, long toOffset, long length) {
    OpenInode from = files.ofHandle(fromHandle);
    OpenInode to = files.ofHandle(toHandle);
    if (from == null || to == null) {
      return CompletableFuture.completedFuture(
          OpenFileTable.badHandle(from == null ? fromHandle : toHandle));
    }
    if (Math.min(length, from.content().sizeBytes() - fromOffset) < MIN_BYTES
        || mrc.isRelaxed() // a relaxed mount would not notice its own change
        || cluster.isLimited()) { // the node would use its own permissions
      return failed(Errno.EOPNOTSUPP);
    }
    // Flush first, so that no write replay can overwrite the copy.
    return allOf(
            List.of(
                flusher.flush(from, FlushDurabilityLevel.STABLE),
                flusher.flush(to, FlushDurabilityLevel.STABLE)))
        .thenCompose(
            flushed ->
                flushed instanceof Result.Ok<Done>
                    ? mrc.across()
                        .behindDeferred(
                            to.file().partition(),
                            () -> requestCopy(from, fromOffset, to, toOffset, length))
                    : failed(Errno.EOPNOTSUPP))
        .thenCompose(copied -> attributes.get(to.file().inode()).thenApply(seen -> copied));
  }

  private CompletionStage<Result<Long>> requestCopy(
      OpenInode from, long fromOffset, OpenInode to, long toOffset, long length) {
    ReplicaLocationList location = to.content().target().xlocs();
    OsdId osd = location.osdOf(toOffset / location.striping().objectSizeBytes()).store();
    long endNanos = timer.nanos() + MAX_DURATION.toNanos();
    long until = ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant().plus(START_DEADLINE));
    CompletionStage<Result<Long>> answer =
        cluster.askReplica(
            osd,
            to.file(),
            r ->
                new ReplicaCommand.CopyRange(
                    from.file().inode(), fromOffset, toOffset, length, until, r),
            MAX_DURATION);
    return answer.thenCompose(
        copied -> {
          if (!(copied instanceof Result.Failed<Long> f)) {
            return CompletableFuture.completedFuture(copied);
          }
          return timer.delayed(
              Duration.ofNanos(
                  f.errno() == Errno.ETIMEDOUT ? Math.max(0, endNanos - timer.nanos()) : 0),
              Result.<Long>failed(Errno.EOPNOTSUPP));
        });
  }
}
