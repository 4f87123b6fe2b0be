package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import io.troupe.fuse.transport.DeferredFuseReply;
import io.troupe.fuse.transport.FuseRequest;
import io.troupe.fuse.transport.PageCacheInvalidator;
import io.troupe.gateway.fs.FileLocks;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles the kernel's fcntl(2) and flock(2) lock requests. A blocked request holds no request
 * buffer, and a signal can interrupt it. Thread-safe.
 *
 * <p>A process loses its locks on a file when it closes any descriptor of it, which FLUSH reports.
 * Read-only handles send no FLUSH, so their locks are released with the handle.
 */
final class FuseFileLockCoordinator {
  private static final int INTERRUPT_SLOTS = 1 << 8;

  private final FileLocks locks;
  private final HandoverStateRecorder handoverRecorder;
  private final PageCacheInvalidator pageCacheInvalidator;

  /** The ids of interrupted requests; an interrupt can overtake its request. Guarded by this. */
  private final long[] interrupted = new long[INTERRUPT_SLOTS];

  FuseFileLockCoordinator(
      FileLocks locks,
      HandoverStateRecorder handoverRecorder,
      PageCacheInvalidator pageCacheInvalidator) {
    this.handoverRecorder = handoverRecorder;
    this.locks = locks;
    this.pageCacheInvalidator = pageCacheInvalidator;
    locks.onLost(inode -> pageCacheInvalidator.drop(inode, 0)); // cached pages would hide the error
  }

  /** Replies when the lock has been acquired or refused. */
  void set(FuseRequest r, Lock lock, boolean waits) {
    long inode = r.nodeId();
    DeferredFuseReply deferredFuseReply = r.deferReply();
    handoverRecorder.beforeLock(inode, lock);
    CompletableFuture<Result<Done>> locked =
        locks
            .lock(inode, lock, waits, deferredFuseReply.unique())
            .thenApply(
                answer ->
                    answer.map(
                        isNewlyAcquired -> {
                          handoverRecorder.locked(inode, lock);
                          return isNewlyAcquired;
                        }))
            .thenCompose(answer -> invalidateIfNewlyAcquired(inode, answer))
            .toCompletableFuture();
    if (wasInterrupted(deferredFuseReply.unique())) {
      locks.giveUp(deferredFuseReply.unique());
    }
    if (locked.isDone()) {
      r.replyWhenDone(locked, FuseReplyWriter.DONE);
      return;
    }
    r.noReply();
    var unused = locked.thenAccept(answer -> reply(deferredFuseReply, inode, lock, answer));
  }

  /**
   * Drops the kernel's pages if needed, because the previous lock holder may have changed the file.
   */
  private CompletionStage<Result<Done>> invalidateIfNewlyAcquired(
      long inode, Result<Boolean> answer) {
    Result<Done> result = answer.map(isNewlyAcquired -> Done.DONE);
    if (!answer.equals(Result.ok(true))) {
      return CompletableFuture.completedFuture(result);
    }
    pageCacheInvalidator.drop(inode, 0);
    return pageCacheInvalidator.whenDropped(inode).thenApply(none -> result);
  }

  private void reply(
      DeferredFuseReply deferredFuseReply, long inode, Lock lock, Result<Done> answer) {
    if (answer instanceof Result.Failed<Done> f) {
      deferredFuseReply.fail(f.errno());
    } else if (!deferredFuseReply.succeed()) { // the caller was killed while it waited
      var unused = handoverRecorder.unlock(inode, lock.owner(), lock.start(), lock.end());
    }
  }

  /** Cancels a blocked lock request whose caller has received a signal. */
  void interrupt(long unique) {
    synchronized (this) {
      interrupted[slot(unique)] = unique;
    }
    locks.giveUp(unique);
  }

  private synchronized boolean wasInterrupted(long unique) {
    return interrupted[slot(unique)] == unique;
  }

  /** The kernel's request ids increase in steps of two. */
  private static int slot(long unique) {
    return (int) (unique >>> 1) & (INTERRUPT_SLOTS - 1);
  }
}
