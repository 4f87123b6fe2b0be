package io.troupe.fuse.ops;

import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.locks.Lock;
import io.troupe.fuse.transport.Later;
import io.troupe.fuse.transport.PageDrops;
import io.troupe.fuse.transport.Request;
import io.troupe.gateway.locks.ClientLocks;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles the kernel's fcntl(2) and flock(2) lock requests. A blocked request holds no request
 * buffer, and a signal can interrupt it. Thread-safe.
 *
 * <p>A process loses its locks on a file when it closes any descriptor of it, which FLUSH reports.
 * Read-only handles send no FLUSH, so their locks are released with the handle.
 */
final class FileLocking {
  private static final int INTERRUPTS = 1 << 8;

  private final ClientLocks locks;
  private final Bequest bequest;
  private final PageDrops pageDrops;

  /** The ids of interrupted requests; an interrupt can overtake its request. Guarded by this. */
  private final long[] interrupted = new long[INTERRUPTS];

  FileLocking(ClientLocks locks, Bequest bequest, PageDrops pageDrops) {
    this.bequest = bequest;
    this.locks = locks;
    this.pageDrops = pageDrops;
    locks.onLost(inode -> pageDrops.drop(inode, 0)); // cached pages would hide the error
  }

  /** Replies when the lock has been acquired or refused. */
  void set(Request r, Lock lock, boolean waits) {
    long inode = r.nodeId();
    Later later = r.later();
    bequest.locks(inode, lock);
    CompletableFuture<Result<Done>> locked =
        locks
            .lock(inode, lock, waits, later.unique())
            .thenApply(
                answer ->
                    answer.map(
                        anew -> {
                          bequest.locked(inode, lock);
                          return anew;
                        }))
            .thenCompose(answer -> fresh(inode, answer))
            .toCompletableFuture();
    if (wasInterrupted(later.unique())) {
      boolean unused = locks.giveUp(later.unique());
    }
    if (locked.isDone()) {
      r.answer(locked, Replies.DONE);
      return;
    }
    r.noReply();
    var unused = locked.thenAccept(answer -> reply(later, inode, lock, answer));
  }

  /**
   * Drops the kernel's pages if needed, because the previous lock holder may have changed the file.
   */
  private CompletionStage<Result<Done>> fresh(long inode, Result<Boolean> answer) {
    Result<Done> result = answer.map(anew -> Done.DONE);
    if (!answer.equals(Result.ok(true))) {
      return CompletableFuture.completedFuture(result);
    }
    pageDrops.drop(inode, 0);
    return pageDrops.dropped(inode).thenApply(none -> result);
  }

  private void reply(Later later, long inode, Lock lock, Result<Done> answer) {
    if (answer instanceof Result.Failed<Done> f) {
      later.fail(f.errno());
    } else if (!later.done()) { // the caller was killed while it waited
      var unused = bequest.unlock(inode, lock.owner(), lock.start(), lock.end());
    }
  }

  /** Cancels a blocked lock request whose caller has received a signal. */
  void interrupt(long unique) {
    synchronized (this) {
      interrupted[slot(unique)] = unique;
    }
    boolean unused = locks.giveUp(unique);
  }

  private synchronized boolean wasInterrupted(long unique) {
    return interrupted[slot(unique)] == unique;
  }

  /** The kernel's request ids increase in steps of two. */
  private static int slot(long unique) {
    return (int) (unique >>> 1) & (INTERRUPTS - 1);
  }
}
