package io.troupe.fuse.transport;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Invalidates stale pages in the kernel. This is asynchronous, because the kernel waits for each
 * page with a READ or WRITE in flight, and those need a reader thread of this mount. Thread-safe.
 */
public final class PageCacheInvalidator {
  private static final class Drop {
    private long from;
    private boolean begun;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
  }

  private final KernelNotifier notifier;

  /** The latest drop of each inode. At most one earlier drop exists, and it has already started. */
  private final Map<Long, Drop> last = new ConcurrentHashMap<>();

  public PageCacheInvalidator(KernelNotifier notifier) {
    this.notifier = notifier;
  }

  /** Schedules the invalidation of the attributes and of all pages from that offset on. */
  public void drop(long inode, long from) {
    Drop d = new Drop();
    CompletionStage<Void> before;
    synchronized (this) {
      Drop pending = last.get(inode);
      if (pending != null && !pending.begun) {
        pending.from = Math.min(pending.from, from);
        return;
      }
      before = whenDropped(inode);
      d.from = from;
      last.put(inode, d);
    }
    var unused =
        before
            .thenCompose(none -> notifier.invalidatePages(inode, () -> begin(d)))
            .whenComplete(
                (none, failure) -> {
                  last.remove(inode, d);
                  d.done.complete(null);
                });
  }

  /**
   * Tries to free the pages of a range, and never fails. They are not stale, so this does not count
   * as a drop.
   */
  public CompletionStage<Void> evict(long inode, long offset, long length) {
    return notifier.tryInvalidateRange(inode, offset, length).exceptionally(failure -> null);
  }

  /**
   * Invalidates the pages of a range that this mount has written, and never fails. Only mappings
   * could see them, so this does not count as a drop either.
   */
  public CompletableFuture<Void> dropRange(long inode, long offset, long length) {
    return CompletableFuture.completedFuture(null)
        .thenCompose(none -> notifier.invalidateRange(inode, offset, length))
        .exceptionally(failure -> null);
  }

  private synchronized long begin(Drop d) {
    d.begun = true;
    return d.from;
  }

  public boolean isDropping(long inode) {
    return last.containsKey(inode);
  }

  /** Completes when all drops requested so far for the inode have finished. */
  public CompletionStage<Void> whenDropped(long inode) {
    Drop d = last.get(inode);
    return d == null ? CompletableFuture.completedFuture(null) : d.done;
  }
}
