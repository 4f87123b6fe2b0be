package io.troupe.fuse.cache;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.fs.Attributes;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.fuse.transport.KernelNotifier;
import io.troupe.fuse.transport.PageCacheInvalidator;
import io.troupe.gateway.delegation.Delegations;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;

/**
 * Tracks and invalidates the attributes in the kernel's cache. The kernel discards a GETATTR reply
 * that races with an invalidation, and then reads with the old size. So only cached attributes are
 * invalidated, and the first reply after a recall has a zero timeout. Thread-safe.
 */
public final class KernelAttributeCacheTracker {
  private static final int RECALLED_BITS = 12;

  /** How long after a reply the kernel may still be instantiating the inode. */
  private static final long INSTANTIATION_NANOS = Duration.ofMillis(250).toNanos();

  /**
   * Doubles with each attempt, because the kernel may have evicted the inode, which then never
   * appears.
   */
  private static final long FIRST_RETRY_NANOS = Duration.ofMillis(1).toNanos();

  private static final class CacheEntry {
    long untilNanos;
    long instantiatedByNanos;
    boolean hasAcl;

    CacheEntry(long now) {
      untilNanos = now;
      instantiatedByNanos = now;
    }
  }

  private final Delegations delegations;
  private final KernelNotifier notifier;
  private final PageCacheInvalidator drops;
  private final KernelCacheTimeout maxTimeout;

  /** An entry stays until its delegation is recalled, as every delegation eventually is. */
  private final Map<Long, CacheEntry> cached = new HashMap<>();

  private final long[] justRecalled = new long[1 << RECALLED_BITS];

  KernelAttributeCacheTracker(
      Delegations delegations,
      KernelNotifier notifier,
      PageCacheInvalidator drops,
      KernelCacheTimeout maxTimeout) {
    this.delegations = delegations;
    this.notifier = notifier;
    this.drops = drops;
    this.maxTimeout = maxTimeout;
  }

  /**
   * Returns the cache timeout for a reply with these attributes. It is zero while the kernel has
   * stale pages, so that each read revalidates.
   *
   * @param isEntryReply whether the reply may instantiate the kernel's inode
   */
  public KernelCacheTimeout grant(Attributes a, boolean isEntryReply) {
    // A request for these attributes checks the caller's permissions, so every caller must send it.
    if (SnapshotInodeNumbers.isSnapshotsDirectory(a.inode())) {
      return KernelCacheTimeout.NONE;
    }
    if (!delegations.areTaken()) {
      return maxTimeout;
    }
    if (!SnapshotInodeNumbers.isLive(a.inode())) {
      return KernelCacheCoordinator.snapshotTimeout(maxTimeout);
    }
    long nanos = Math.min(maxTimeout.toNanos(), delegations.validNanos(a));
    if (isFirstAfterRecall(a.inode()) || nanos == 0 || drops.isDropping(a.inode())) {
      return KernelCacheTimeout.NONE;
    }
    track(a.inode(), nanos, isEntryReply);
    return delegations.validNanos(a) > 0
        ? KernelCacheTimeout.ofNanos(nanos)
        : KernelCacheTimeout.NONE;
  }

  private synchronized boolean isFirstAfterRecall(long inode) {
    int slot = DelegationCacheKeys.slot(inode, RECALLED_BITS);
    boolean isFirst = justRecalled[slot] == inode;
    if (isFirst) {
      justRecalled[slot] = 0;
    }
    return isFirst;
  }

  private synchronized void track(long inode, long nanos, boolean isEntryReply) {
    long now = System.nanoTime();
    CacheEntry s = cached.computeIfAbsent(inode, i -> new CacheEntry(now));
    s.untilNanos = now + Math.max(s.untilNanos - now, nanos + KernelCacheCoordinator.SLACK_NANOS);
    if (isEntryReply) {
      s.instantiatedByNanos = now + INSTANTIATION_NANOS;
    }
  }

  /**
   * Must be called before fetching an ACL, which the kernel caches beyond the attribute timeout.
   */
  public synchronized void markAclCached(long inode) {
    if (SnapshotInodeNumbers.isLive(inode)) {
      cached.computeIfAbsent(inode, i -> new CacheEntry(System.nanoTime())).hasAcl = true;
    }
  }

  /** Whether the kernel may have unexpired attributes of the inode. */
  public synchronized boolean areValid(long inode) {
    CacheEntry s = cached.get(inode);
    return s != null && s.untilNanos - System.nanoTime() > 0;
  }

  synchronized List<Long> inodes(LongPredicate filter) {
    return cached.keySet().stream().filter(filter::test).toList();
  }

  /** Invalidates the attributes. Returns empty if there is nothing left to wait for. */
  Optional<CompletableFuture<Void>> recalled(long inode) {
    CacheEntry s;
    synchronized (this) {
      s = cached.remove(inode);
      justRecalled[DelegationCacheKeys.slot(inode, RECALLED_BITS)] = inode;
    }
    if (s == null
        || (s.untilNanos - System.nanoTime() <= 0 && !s.hasAcl)
        || tryInvalidate(inode, s)) {
      return Optional.empty();
    }
    CompletableFuture<Void> dropped = new CompletableFuture<>();
    invalidateAfter(FIRST_RETRY_NANOS, inode, s, dropped);
    return Optional.of(dropped);
  }

  private boolean tryInvalidate(long inode, CacheEntry s) {
    boolean mayBePending = s.instantiatedByNanos - System.nanoTime() > 0;
    return notifier.invalidateAttributes(inode) || !mayBePending;
  }

  private void invalidateAfter(
      long nanos, long inode, CacheEntry s, CompletableFuture<Void> dropped) {
    CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS)
        .execute(
            () -> {
              if (tryInvalidate(inode, s)) {
                dropped.complete(null);
              } else {
                invalidateAfter(
                    Math.min(2 * nanos, s.instantiatedByNanos - System.nanoTime()),
                    inode,
                    s,
                    dropped);
              }
            });
  }
}
