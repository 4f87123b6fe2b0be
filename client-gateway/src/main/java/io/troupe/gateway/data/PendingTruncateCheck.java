package io.troupe.gateway.data;

import static io.troupe.actors.ask.AsyncResultCombinators.done;
import static io.troupe.actors.ask.AsyncResultCombinators.failed;

import io.troupe.actors.directory.ClusterFeature;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.actors.file.FileCommand;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.replica.ReplicaCommand;
import io.troupe.gateway.io.RetryExecutor;
import io.troupe.gateway.metadata.MetadataRpcClient;
import io.troupe.gateway.rpc.ClusterRpcClient;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Holds a write back until its client knows of every truncate that failed before it. Such a
 * truncate may be pending: an OSD that has yet to apply it would accept the write, and discard it
 * later. The client asks the MRC. If no MRC answers, the write waits unless an OSD can rule out a
 * truncate. Confined to the gateway actor.
 */
public record PendingTruncateCheck(
    ClusterRpcClient cluster, MetadataRpcClient mrc, RetryExecutor retry) {
  /**
   * A writer without a delegation relies for this long on a check. A truncate whose outcome is
   * unknown waits as long before it fails, so that every later write knows of it.
   */
  public static final Duration INTERVAL = FileCommand.TRUNCATE_NOTICE;

  /** Whether a write that begins now must {@link #run} the check. */
  boolean isDue(OpenInode open) {
    return mayMissTruncate(open, retry.timer().nanos());
  }

  /**
   * Completes when the write may start, or with EIO after the timeout.
   *
   * @param askMrc refreshes the file's description; EAGAIN or EIO if no MRC answers soon
   */
  CompletionStage<Result<Done>> run(
      OpenInode open, Supplier<CompletionStage<Result<Done>>> askMrc) {
    long begunNanos = retry.timer().nanos();
    return retry.whileUnanswered(
        () -> askMrc.get().thenCompose(reply -> afterMrc(open, begunNanos, reply)));
  }

  private CompletionStage<Result<Done>> afterMrc(
      OpenInode open, long begunNanos, Result<Done> reply) {
    // If the target is not ready, the write itself waits for the MRC.
    if (!mayMissTruncate(open, begunNanos) || !open.content().target().ready()) {
      return done();
    }
    if (!(reply instanceof Result.Failed<Done> f)) {
      return verdict(open, begunNanos); // the reply was to a request from long before the write
    }
    return switch (f.errno()) {
      case EAGAIN, EIO ->
          open.osdTruncateCheck()
              .refresh(retry.timer().nanos(), () -> askOsds(open))
              .reply()
              .thenCompose(asked -> verdict(open, begunNanos));
      case ENOENT, ESTALE -> done(); // a deleted file has no pending truncate
      default -> CompletableFuture.completedFuture(reply);
    };
  }

  private CompletionStage<Result<Done>> verdict(OpenInode open, long begunNanos) {
    return mayMissTruncate(open, begunNanos)
        ? failed(
            Errno.EAGAIN,
            "no MRC answers, and no OSD can rule out a pending truncate of file " + open.file())
        : done();
  }

  private boolean mayMissTruncate(OpenInode open, long writeNanos) {
    return open.sizeRefresh().isOlderThan(INTERVAL, writeNanos)
        && open.osdTruncateCheck().isOlderThan(INTERVAL, writeNanos)
        && mrc.aloneSince(open.file().inode()) == 0
        && open.content().follows(FlushSafetyRules.Rule.CHECK_FOR_TRUNCATES);
  }

  /** Completes when one OSD has ruled out a truncate, or all requests have ended. */
  private CompletionStage<Result<Done>> askOsds(OpenInode open) {
    if (!ClusterFeature.SAFE_WRITE_BACK.isEnabled(cluster.view())) {
      return done();
    }
    long askedNanos = retry.timer().nanos();
    long ageMillis = open.sizeRefresh().age(askedNanos).toMillis();
    FileWriteState.Target target = open.content().target();
    CompletableFuture<Result<Done>> ended = new CompletableFuture<>();
    CompletionStage<?> all = done();
    // A truncate may skip any later part.
    for (OsdId osd : target.xlocs().osdsInUse(0)) {
      CompletionStage<Result<Boolean>> reply =
          cluster.askReplica(
              osd,
              open.file(),
              r -> new ReplicaCommand.RuleOutTruncate(target.epoch(), ageMillis, r));
      CompletionStage<Void> handled =
          reply.thenAccept(
              ruledOut -> {
                if (ruledOut.equals(Result.ok(true)) && !ended.isDone()) {
                  open.osdTruncateCheck().markRefreshed(askedNanos);
                  ended.complete(Result.ok(Done.DONE));
                }
              });
      all = all.thenCompose(previous -> handled);
    }
    var unused = all.whenComplete((last, failure) -> ended.complete(Result.ok(Done.DONE)));
    return ended;
  }
}
