package io.troupe.fuse.ops;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.protocol.FuseOpenReply;
import io.troupe.fuse.protocol.FuseWriteRequest;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Does what the kernel omits for a write on a handle with {@link FuseOpenReply#DIRECT_IO}: it
 * removes file capabilities, drops the stale pages of other handles, and honours O_SYNC and
 * O_DSYNC.
 */
final class DirectIoWriteSideEffects {
  private static final CompletionStage<Result<Done>> DONE =
      CompletableFuture.completedFuture(Result.ok(Done.DONE));

  private final FuseSession session;

  DirectIoWriteSideEffects(FuseSession session) {
    this.session = session;
  }

  /** Runs a write, which yields the offset of its data. */
  CompletionStage<Result<Long>> run(FuseRequest r, Supplier<CompletionStage<Result<Long>>> write) {
    long handle = FuseWriteRequest.handle(r.memory(), r.body());
    if (session.syncErrors().take(handle, r).orElse(null) instanceof Result.Failed<Done> f) {
      // The parts of an O_DIRECT write can run concurrently, and skipping one would misplace the
      // rest.
      return FuseWriteRequest.hasDirectFlag(r.memory(), r.body())
          ? writeAndSync(r, write).thenApply(_ -> f.as())
          : CompletableFuture.completedFuture(f.as());
    }
    return writeAndSync(r, write);
  }

  private CompletionStage<Result<Long>> writeAndSync(
      FuseRequest r, Supplier<CompletionStage<Result<Long>>> write) {
    long inode = r.nodeId();
    long offset = FuseWriteRequest.offset(r.memory(), r.body());
    if (FuseWriteRequest.appends(r.memory(), r.body())) {
      session.kernel().sizes().limitEntries(inode, offset);
    }
    return AsyncResultCombinators.then(removeCapabilities(inode, r.uid()), done -> write.get())
        .thenCompose(
            written -> {
              long from = written instanceof Result.Ok<Long>(Long at) ? at : offset;
              return session
                  .kernel()
                  .pages()
                  .bypassed(inode, Math.min(from, offset))
                  .thenApply(none -> written);
            })
        .whenComplete(
            (written, failure) -> session.kernel().sizes().limitEntries(inode, Long.MAX_VALUE))
        .thenCompose(
            written ->
                written instanceof Result.Failed<Long>
                    ? CompletableFuture.completedFuture(written)
                    : AsyncResultCombinators.then(
                        sync(r), done -> CompletableFuture.completedFuture(written)));
  }

  private CompletionStage<Result<Done>> sync(FuseRequest r) {
    if (!FuseWriteRequest.syncsData(r.memory(), r.body())) {
      return DONE;
    }
    long handle = FuseWriteRequest.handle(r.memory(), r.body());
    boolean syncsAll = FuseWriteRequest.syncsAttributes(r.memory(), r.body());
    return session
        .syncErrors()
        .track(
            handle, () -> syncsAll ? session.fs().fsync(handle) : session.fs().fdatasync(handle));
  }

  private CompletionStage<Result<Done>> removeCapabilities(long inode, int uid) {
    if (!session.attributes().beginCapabilityCheck(inode)
        || (!session.kernel().isCoherent() && session.createdFiles().hasNoCapabilities(inode))) {
      return DONE;
    }
    // The request's idempotency record belongs to the append.
    Supplier<CompletionStage<Result<Done>>> remove =
        () -> session.fs().removeXattr(inode, NegativeCapabilityXattrCache.CAPABILITIES);
    return IdempotencyRecord.NONE
        .during(() -> session.fs().getXattr(inode, NegativeCapabilityXattrCache.CAPABILITIES))
        .thenCompose(
            found ->
                found instanceof Result.Ok<byte[]>
                    ? IdempotencyRecord.NONE.by(uid).during(remove)
                    : DONE)
        .thenApply(
            removed -> {
              if (removed instanceof Result.Failed<Done> f && f.errno() != Errno.ENODATA) {
                session.attributes().repeatCapabilityCheck(inode);
                return removed;
              }
              return Result.ok(Done.DONE);
            });
  }
}
