package io.troupe.fuse.cache;

import io.troupe.actors.id.PartitionId;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.fuse.transport.KernelNotifier;
import io.troupe.fuse.transport.PageCacheInvalidator;
import io.troupe.gateway.delegation.Delegations;
import io.troupe.gateway.delegation.OuterCache;
import io.troupe.gateway.fs.InodeFileSystem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;

/**
 * Keeps the kernel's caches of one mount coherent. Each tracker records an entry before it rechecks
 * the delegation, and a recall removes the delegation before it arrives here, so at least one side
 * of a race sees the other. Thread-safe.
 */
public final class KernelCacheCoordinator implements OuterCache {
  /**
   * Margin for cache timeouts: the kernel starts them when it processes the reply, in ticks of up
   * to 10 ms.
   */
  static final long SLACK_NANOS = Duration.ofMillis(100).toNanos();

  /** How long a program that is already inside a snapshot may still see it after its removal. */
  private static final long SNAPSHOT_NANOS = Duration.ofSeconds(1).toNanos();

  private final Delegations delegations;
  private final KernelAttributeCacheTracker attributes;
  private final KernelDentryCacheTracker names;
  private final KernelPageCacheTracker pages;
  private final KernelFileSizeTracker sizes;
  private final KernelDirectoryNameIndex directories = new KernelDirectoryNameIndex();
  private final KernelDentryRenamer renames;

  /**
   * Creates the trackers for an empty kernel cache.
   *
   * @param entries maximum cache timeout of a name
   * @param inodes maximum cache timeout of attributes
   * @param expiresNames whether the kernel supports FUSE_EXPIRE_ONLY; queried after INIT
   */
  public KernelCacheCoordinator(
      InodeFileSystem fs,
      KernelNotifier notifier,
      PageCacheInvalidator drops,
      KernelCacheTimeout entries,
      KernelCacheTimeout inodes,
      BooleanSupplier expiresNames) {
    this.delegations = fs.delegations();
    this.sizes = new KernelFileSizeTracker(notifier, drops);
    this.renames = new KernelDentryRenamer(fs, notifier, directories);
    this.attributes = new KernelAttributeCacheTracker(delegations, notifier, drops, inodes);
    this.names =
        new KernelDentryCacheTracker(
            delegations, notifier, entries, expiresNames, directories, renames);
    this.pages = new KernelPageCacheTracker(delegations, drops);
  }

  /** Whether the mount uses delegations, and is thus notified of other clients' changes. */
  public boolean isCoherent() {
    return delegations.areTaken();
  }

  public KernelAttributeCacheTracker attributes() {
    return attributes;
  }

  public KernelDentryCacheTracker names() {
    return names;
  }

  public KernelPageCacheTracker pages() {
    return pages;
  }

  public KernelFileSizeTracker sizes() {
    return sizes;
  }

  public KernelDirectoryNameIndex directories() {
    return directories;
  }

  public KernelDentryRenamer renames() {
    return renames;
  }

  /**
   * Invalidates names last. The kernel may evict an inode with its last name, which looks like an
   * inode that it has not instantiated yet.
   */
  @Override
  public CompletionStage<Void> recalled(List<Long> cacheKeys, boolean changed) {
    List<CompletableFuture<Void>> dropped = new ArrayList<>();
    for (long cacheKey : cacheKeys) {
      attributes.recalled(cacheKey).ifPresent(dropped::add);
      pages.recalled(cacheKey).ifPresent(dropped::add);
      names.briefMisses().recalled(cacheKey).ifPresent(dropped::add);
    }
    dropped.add(names.recalled(cacheKeys, changed));
    return CompletableFuture.allOf(dropped.toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Does not wait for page invalidation, because reads that hold page locks may be waiting for this
   * call.
   */
  @Override
  public CompletionStage<Void> lost(int partition) {
    LongPredicate isInPartition = inode -> PartitionId.numberOf(inode) == partition;
    List<CompletableFuture<Void>> dropped = new ArrayList<>();
    attributes
        .inodes(isInPartition)
        .forEach(inode -> attributes.recalled(inode).ifPresent(dropped::add));
    pages.inodes(isInPartition).forEach(pages::recalled);
    for (long directory : names.briefMisses().directories(isInPartition)) {
      names.briefMisses().recalled(directory).ifPresent(dropped::add);
    }
    dropped.add(names.recalled(names.subjects(isInPartition), false));
    return CompletableFuture.allOf(dropped.toArray(CompletableFuture<?>[]::new));
  }

  /**
   * Returns a coherent mount's cache timeout for the attributes and entries of an inode in a
   * snapshot, which no delegation covers.
   */
  static KernelCacheTimeout snapshotTimeout(KernelCacheTimeout maxTimeout) {
    return KernelCacheTimeout.ofNanos(Math.min(maxTimeout.toNanos(), SNAPSHOT_NANOS));
  }

  /** Returns the given future, and completes it at the deadline if it is still pending. */
  static CompletableFuture<Void> completeBy(CompletableFuture<Void> dropped, long nanos) {
    long left = nanos - System.nanoTime();
    if (left <= 0) {
      dropped.complete(null);
    }
    return dropped.completeOnTimeout(null, left, TimeUnit.NANOSECONDS);
  }
}
