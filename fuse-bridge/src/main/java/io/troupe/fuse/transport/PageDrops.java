package io.troupe.fuse.transport;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Has the kernel drop pages that it took for a file's and that are not. It waits for each page that
 * a READ or WRITE is under way for, and these for a reader of this mount: so that is done behind
 * the reply. Thread-safe.
 */
public final class PageDrops {
  private static final class Drop {
    private long from;
    private boolean begun;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
  }

  private final Notifier notifier;

  /** The last of each inode. A file has at most one more, which is begun. */
  private final Map<Long, Drop> last = new ConcurrentHashMap<>();

  public PageDrops(Notifier notifier) {
    this.notifier = notifier;
  }

  /** All behind that offset, and the attributes with them, some time after this call. */
  public void drop(long inode, long from) {
    Drop d = new Drop();
    CompletionStage<Void> before;
    synchronized (this) {
      Drop there = last.get(inode);
      if (there != null && !there.begun) {
        there.from = Math.min(there.from, from);
        return;
      }
      before = dropped(inode);
      d.from = from;
      last.put(inode, d);
    }
    var unused =
        before
            .thenCompose(none -> notifier.pages(inode, () -> begin(d)))
            .whenComplete(
                (none, failure) -> {
                  last.remove(inode, d);
                  d.done.complete(null);
                });
  }

  private synchronized long begin(Drop d) {
    d.begun = true;
    return d.from;
  }

  public boolean isDropping(long inode) {
    return last.containsKey(inode);
  }

  /** Completes when the kernel has none of the pages of an inode that it was to drop by now. */
  public CompletionStage<Void> dropped(long inode) {
    Drop d = last.get(inode);
    return d == null ? CompletableFuture.completedFuture(null) : d.done;
  }
}
