package io.troupe.fuse.ops;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Errno;
import io.troupe.actors.errors.Result;
import io.troupe.fuse.protocol.FuseOpcode;
import io.troupe.fuse.protocol.FuseOpenRequest;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.gateway.fs.InodeFileSystem;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Syncs the whole volume, for sync(2), syncfs(2) and unmounts. A mount that has changed nothing
 * since its last sync answers without the cluster, because every sync(2) on the machine waits for
 * it. Thread-safe.
 */
final class VolumeSyncer {
  private static final Logger LOG = LoggerFactory.getLogger(VolumeSyncer.class);

  /** The errors by which a sync reports changes that were discarded. */
  private static final Set<Errno> LOSSES = Set.of(Errno.EIO, Errno.ENOSPC, Errno.EDQUOT);

  private final InodeFileSystem fs;
  private final Executor afterPatience;
  private final AtomicLong started = new AtomicLong();
  private final AtomicLong finished = new AtomicLong();
  private final Runnable finish = finished::incrementAndGet;

  /** The number of changes that had finished when the latest successful sync began. */
  private final AtomicLong synced = new AtomicLong();

  /** The part of {@link InodeFileSystem#lossesFoundBySync} that a user has certainly seen. */
  private final AtomicLong reportedLosses = new AtomicLong();

  private final CompletableFuture<Result<Done>> ownUnmount = new CompletableFuture<>();

  /**
   * @param afterPatience runs a task after the time for which an unmount waits for the cluster
   *     although this client has nothing left to send
   */
  VolumeSyncer(InodeFileSystem fs, Executor afterPatience) {
    this.fs = fs;
    this.afterPatience = afterPatience;
  }

  /** Must be called before the request is handled. */
  void track(FuseRequest r) {
    if (isChange(r)) {
      started.incrementAndGet();
      r.onReplied(finish);
    }
  }

  /** Counts the changes of the mount's previous process as not synced. */
  void takeOver() {
    started.incrementAndGet();
    finish.run();
  }

  private static boolean isChange(FuseRequest r) {
    return switch (r.opcode()) {
      case FuseOpcode.WRITE,
          FuseOpcode.SETATTR,
          FuseOpcode.CREATE,
          FuseOpcode.TMPFILE,
          FuseOpcode.MKNOD,
          FuseOpcode.MKDIR,
          FuseOpcode.SYMLINK,
          FuseOpcode.LINK,
          FuseOpcode.UNLINK,
          FuseOpcode.RMDIR,
          FuseOpcode.RENAME,
          FuseOpcode.RENAME2,
          FuseOpcode.SETXATTR,
          FuseOpcode.REMOVEXATTR,
          FuseOpcode.FALLOCATE,
          FuseOpcode.COPY_FILE_RANGE ->
          true;
      case FuseOpcode.OPEN ->
          FuseOpenRequest.truncates(FuseOpenRequest.flags(r.memory(), r.body()));
      default -> false;
    };
  }

  /** Makes all changes durable that this mount has acknowledged. */
  CompletionStage<Result<Done>> sync() {
    long covered = finished.get();
    boolean isChanged = started.get() != synced.get();
    return fs.hasUnflushedChanges()
        .thenCompose(
            isUnflushed -> isChanged || isUnflushed ? fs.sync() : AsyncResultCombinators.done())
        .thenApply(
            result -> {
              if (result instanceof Result.Ok<Done>) {
                synced.accumulateAndGet(covered, Math::max);
              }
              return result;
            });
  }

  /**
   * Adds to a result the losses that syncs have found since the last call. SYNCFS does not call
   * this, because it may come from sync(2), which ignores errors.
   */
  Result<Done> withUnreportedLosses(Result<Done> result) {
    long found = fs.lossesFoundBySync();
    if (reportedLosses.getAndAccumulate(found, Math::max) >= found) {
      return result;
    }
    return result instanceof Result.Failed<Done>(Errno errno, String detail)
        ? Result.failed(errno, detail + "; some changes are lost")
        : Result.failed(Errno.EIO, "an earlier sync found lost changes; see the mount's log");
  }

  /** See {@link FuseOperationDispatcher#beginOwnUnmount}. */
  void beginOwnUnmount() {
    ownUnmount.complete(Result.failed(Errno.EIO, "the mount's process is stopping"));
  }

  boolean isUnmounting() {
    return ownUnmount.isDone();
  }

  /**
   * Ends the wait for a sync when this process begins to unmount. The kernel holds the superblock's
   * lock during SYNCFS and DESTROY, and umount(2) waits for that lock uninterruptibly.
   */
  CompletionStage<Result<Done>> untilOwnUnmount(CompletionStage<Result<Done>> sync) {
    return sync.applyToEither(ownUnmount, result -> result);
  }

  CompletableFuture<Result<Done>> syncForUnmount() {
    return awaitForUnmount(sync());
  }

  /**
   * Waits for a sync that precedes an unmount, for as long as this client has unflushed changes. If
   * the servers have them all, an unreachable cluster or a deleted volume is no reason to stay
   * mounted.
   */
  CompletableFuture<Result<Done>> awaitForUnmount(CompletionStage<Result<Done>> sync) {
    CompletableFuture<Result<Done>> outcome = new CompletableFuture<>();
    var unused =
        sync.exceptionally(failure -> Result.failed(Errno.EIO, failure.toString()))
            .thenCompose(this::ignoreIfNothingIsLost)
            .thenAccept(outcome::complete);
    checkLater(outcome);
    return outcome.thenApply(this::withUnreportedLosses);
  }

  private CompletionStage<Result<Done>> ignoreIfNothingIsLost(Result<Done> result) {
    return result instanceof Result.Failed<Done> failed && !LOSSES.contains(failed.errno())
        ? fs.hasUnflushedChanges()
            .thenApply(isUnflushed -> isUnflushed ? result : Result.ok(Done.DONE))
        : CompletableFuture.completedFuture(result);
  }

  private void checkLater(CompletableFuture<Result<Done>> outcome) {
    afterPatience.execute(
        () -> {
          if (!outcome.isDone()) {
            var unused =
                fs.hasUnflushedChanges().thenAccept(isUnflushed -> check(outcome, isUnflushed));
          }
        });
  }

  private void check(CompletableFuture<Result<Done>> outcome, boolean isUnflushed) {
    if (isUnflushed) {
      LOG.warn("event=unmount-waiting cause=\"some changes have not reached the cluster yet\"");
      checkLater(outcome);
    } else if (outcome.complete(Result.ok(Done.DONE))) {
      LOG.warn(
          "event=unmount-unconfirmed cause=\"the cluster does not answer, but it has received all changes\"");
    }
  }
}
