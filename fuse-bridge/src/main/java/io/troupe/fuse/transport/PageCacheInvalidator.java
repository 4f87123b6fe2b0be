package io.troupe.fuse.transport;

import io.troupe.actors.delegation.DelegationCacheKeys;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Invalidates stale pages in the kernel. This is asynchronous, because the kernel waits for each
 * page with a READ or WRITE in flight, and those need a reader thread of this mount. Thread-safe.
 */
public final class PageCacheInvalidator {
  /** How long after a reply the kernel may still be acting on it. */
  private static final long REPLY_NANOS = Duration.ofSeconds(1).toNanos();

  private static final int SLOT_BITS = 12;

  private static final class Drop {
    private long from;
    private boolean begun;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
  }

  private final KernelNotifier notifier;

  /** The latest drop of each inode. At most one earlier drop exists, and it has already started. */
  private final Map<Long, Drop> last = new ConcurrentHashMap<>();

  /** When each inode's latest possible invalidation ends. Inodes may share a slot. */
  private final AtomicLongArray invalidatedByNanos = new AtomicLongArray(1 << SLOT_BITS);

  public PageCacheInvalidator(KernelNotifier notifier) {
    this.notifier = notifier;
    long past = System.nanoTime() - 1;
    for (int slot = 0; slot < invalidatedByNanos.length(); slot++) {
      invalidatedByNanos.setPlain(slot, past);
    }
  }

  /** Notes a reply that may make the kernel drop the inode's pages: an open, or attributes. */
  public void expectInvalidation(long inode) {
    invalidatedByNanos.set(slot(inode), System.nanoTime() + REPLY_NANOS);
  }

  /** Whether a {@link #drop} or the kernel may have invalidated pages since that time. */
  public boolean mayHaveInvalidatedSince(long inode, long nanos) {
    return isDropping(inode) || invalidatedByNanos.get(slot(inode)) - nanos > 0;
  }

  private static int slot(long inode) {
    return DelegationCacheKeys.slot(inode, SLOT_BITS);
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
                  expectInvalidation(inode);
                  last.remove(inode, d);
                  d.done.complete(null);
                });
  }

  /**
   * Tries to remove the pages of a range for a WRITE that waits for the result, and never fails.
   * This does not count as a drop.
   */
  public CompletionStage<Void> evict(long inode, long offset, long length) {
    return notifier.tryInvalidateRange(inode, offset, length).exceptionally(failure -> null);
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
