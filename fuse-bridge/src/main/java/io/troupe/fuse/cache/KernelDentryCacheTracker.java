package io.troupe.fuse.cache;

import io.troupe.actors.delegation.DelegationCacheKeys;
import io.troupe.actors.fs.Name;
import io.troupe.fuse.protocol.FuseInvalidateEntryNotification;
import io.troupe.fuse.protocol.KernelCacheTimeout;
import io.troupe.fuse.transport.KernelNotifier;
import io.troupe.gateway.delegation.Delegations;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * Tracks and invalidates the names in the kernel's dentry cache. Thread-safe.
 *
 * <p>Invalidation needs the directory's lock. A local change may hold that lock while it waits for
 * another mount, which in turn waits for this one. The cycle ends when the name expires. The kernel
 * then caches no names of that directory for a while.
 */
public final class KernelDentryCacheTracker {
  private static final int BUSY_BITS = 10;
  private static final long SLOW_NANOS = Duration.ofMillis(200).toNanos();
  private static final long BUSY_NANOS = Duration.ofSeconds(30).toNanos();

  /** A rename across partitions recalls its names before the new one can be looked up. */
  private static final long FOLLOW_NANOS = Duration.ofMillis(250).toNanos();

  /** Bounds the wait for a directory's lock when briefly cached names are recalled. */
  private static final long MAX_REPLY_NANOS = Duration.ofSeconds(1).toNanos();

  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  /** Exceeds the number of delegations, because the targets of failed renames are tracked too. */
  private static final int PURGE_THRESHOLD = 1 << 17;

  private record CacheEntry(long directory, Name name, long inode, long untilNanos) {}

  private final Delegations delegations;
  private final KernelNotifier notifier;
  private final KernelCacheTimeout maxTimeout;
  private final BooleanSupplier expiresNames;
  private final KernelDirectoryNameIndex directories;
  private final KernelDentryRenamer renames;
  private final NegativeDentryInvalidationProbe probe =
      new NegativeDentryInvalidationProbe(System.nanoTime());
  private final KernelBriefMissTracker briefMisses;
  private final Map<Long, CacheEntry> cached = new HashMap<>();
  private final long[] busyUntil = new long[1 << BUSY_BITS];

  KernelDentryCacheTracker(
      Delegations delegations,
      KernelNotifier notifier,
      KernelCacheTimeout maxTimeout,
      BooleanSupplier expiresNames,
      KernelDirectoryNameIndex directories,
      KernelDentryRenamer renames) {
    this.delegations = delegations;
    this.notifier = notifier;
    this.maxTimeout = maxTimeout;
    this.expiresNames = expiresNames;
    this.directories = directories;
    this.renames = renames;
    // The notification needs the directory's lock, which a pending lookup holds.
    this.briefMisses =
        new KernelBriefMissTracker(
            delegations,
            (directory, name) ->
                notifier.invalidateEntry(
                    directory, name, FuseInvalidateEntryNotification.EXPIRE_ONLY),
            MAX_REPLY_NANOS);
    Arrays.fill(busyUntil, System.nanoTime());
  }

  /**
   * Returns the cache timeout for a reply with this name.
   *
   * @param inode the name's inode, or 0 for a missing name on a coherent mount
   */
  public KernelCacheTimeout grant(long directory, Name name, long inode) {
    // The lookup of a snapshot's name checks the caller's permissions, so every caller must send
    // it.
    if (SnapshotInodeNumbers.isSnapshotsDirectory(directory)) {
      return KernelCacheTimeout.NONE;
    }
    if (!delegations.areTaken()) {
      return maxTimeout;
    }
    if (!SnapshotInodeNumbers.isLive(directory)) {
      return KernelCacheCoordinator.snapshotTimeout(maxTimeout);
    }
    if (!SnapshotInodeNumbers.isLive(inode)) {
      return KernelCacheTimeout.NONE;
    }
    KernelCacheTimeout timeout = grantDelegatedName(directory, name, inode);
    return inode == 0 && timeout.isNone() && !maxTimeout.isNone() && expiresNames.getAsBoolean()
        ? KernelCacheTimeout.ofNanos(
            Math.min(maxTimeout.toNanos(), briefMisses.grant(directory, name)))
        : timeout;
  }

  KernelBriefMissTracker briefMisses() {
    return briefMisses;
  }

  private KernelCacheTimeout grantDelegatedName(long directory, Name name, long inode) {
    // Kernels without EXPIRE_ONLY are older than the fault that the probe looks for.
    if (!probe.hasPassed() && expiresNames.getAsBoolean()) {
      if (inode == 0) {
        probeWith(directory, name);
        return KernelCacheTimeout.NONE;
      }
      probe.exists(DelegationCacheKeys.ofName(directory, name));
    }
    long nanos = Math.min(maxTimeout.toNanos(), delegations.validNanos(directory, name, inode));
    return nanos > 0
            && !isBusy(directory)
            && track(directory, name, inode, nanos)
            && delegations.validNanos(directory, name, inode) > 0
        ? KernelCacheTimeout.ofNanos(nanos)
        : KernelCacheTimeout.NONE;
  }

  /** The notification needs the directory's lock, so it takes effect after the pending lookup. */
  private void probeWith(long directory, Name name) {
    long cacheKey = DelegationCacheKeys.ofName(directory, name);
    if (probe.begin(cacheKey, System.nanoTime())) {
      var unused =
          notifier
              .invalidateEntry(directory, name, FuseInvalidateEntryNotification.EXPIRE_ONLY)
              .thenAccept(wasFound -> probe.finish(cacheKey, wasFound, System.nanoTime()));
    }
  }

  /**
   * Follows a directory if a lookup or listing shows that it has lost its name without a recall.
   *
   * @param inode the name's current inode, or 0 if it is missing
   */
  public void resolved(long directory, Name name, long inode) {
    long cacheKey = DelegationCacheKeys.ofName(directory, name);
    Optional<KernelDirectoryNameIndex.Entry> known = directories.named(cacheKey);
    if (known.isPresent() && known.get().inode() != inode) {
      directories.take(cacheKey).ifPresent(entry -> follow(entry.inode()));
    }
  }

  private void follow(long inode) {
    var unused = renames.follow(inode);
  }

  private synchronized boolean isBusy(long directory) {
    return busyUntil[DelegationCacheKeys.slot(directory, BUSY_BITS)] - System.nanoTime() > 0;
  }

  /** Records the name. Returns false if its cache key collides with that of another valid name. */
  private synchronized boolean track(long directory, Name name, long inode, long nanos) {
    long now = System.nanoTime();
    long cacheKey = DelegationCacheKeys.ofName(directory, name);
    CacheEntry before = cached.get(cacheKey);
    long remainingNanos = before == null ? 0 : before.untilNanos() - now;
    if (before != null
        && remainingNanos > 0
        && (before.directory() != directory || !before.name().equals(name))) {
      return false;
    }
    if (cached.size() >= PURGE_THRESHOLD) {
      cached.values().removeIf(s -> s.untilNanos() - now < 0);
    }
    cached.put(
        cacheKey,
        new CacheEntry(
            directory,
            name,
            inode,
            now + Math.max(remainingNanos, nanos + KernelCacheCoordinator.SLACK_NANOS)));
    return true;
  }

  private synchronized Optional<CacheEntry> valid(long directory, Name name) {
    return Optional.ofNullable(cached.get(DelegationCacheKeys.ofName(directory, name)))
        .filter(s -> s.untilNanos() - System.nanoTime() > 0);
  }

  /**
   * Prepares for a local rename, in which the kernel carries the old name's timeout over to the new
   * name.
   *
   * @return an action to run on success; the reply must wait for its result
   */
  public Supplier<CompletableFuture<Void>> beforeRename(
      long directory, Name name, long newDirectory, Name newName) {
    probe.exists(DelegationCacheKeys.ofName(newDirectory, newName));
    Optional<KernelDirectoryNameIndex.Entry> moved =
        directories.named(DelegationCacheKeys.ofName(directory, name));
    Optional<CacheEntry> old = valid(directory, name);
    long inode = old.map(CacheEntry::inode).orElse(0L);
    long until =
        old.map(CacheEntry::untilNanos).orElse(0L) - KernelCacheCoordinator.SLACK_NANOS / 2;
    boolean isTracked =
        old.isPresent() && track(newDirectory, newName, inode, until - System.nanoTime());
    return () -> {
      moved.ifPresent(entry -> directories.put(newDirectory, newName, entry.inode()));
      long remainingNanos = old.isPresent() ? until - System.nanoTime() : 0;
      if (remainingNanos <= 0
          || (isTracked
              && delegations.validNanos(newDirectory, newName, inode) >= remainingNanos)) {
        return DONE;
      }
      boolean expires = expiresNames.getAsBoolean();
      if (!expires && moved.isPresent()) {
        // Dropping the name would detach the mounts and working directories below it.
        return KernelCacheCoordinator.completeBy(new CompletableFuture<>(), until);
      }
      var unused =
          notifier.invalidateEntry(
              newDirectory, newName, expires ? FuseInvalidateEntryNotification.EXPIRE_ONLY : 0);
      return DONE;
    };
  }

  /** Forgets a name before the reply that confirms its removal to the kernel. */
  public synchronized void removed(long directory, Name name) {
    long cacheKey = DelegationCacheKeys.ofName(directory, name);
    cached.remove(cacheKey);
    var unused = directories.take(cacheKey);
  }

  synchronized List<Long> subjects(LongPredicate directories) {
    return cached.entrySet().stream()
        .filter(e -> directories.test(e.getValue().directory()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /**
   * Drops changed names; merely expiring them would let a lookup in flight renew them. Other names
   * are left to expire, because a drop detaches whatever is mounted there.
   */
  CompletableFuture<Void> recalled(List<Long> cacheKeys, boolean changed) {
    long now = System.nanoTime();
    List<CacheEntry> valid = new ArrayList<>();
    synchronized (this) {
      for (long cacheKey : cacheKeys) {
        CacheEntry s = cached.get(cacheKey);
        if (s != null && s.untilNanos() - now > 0) {
          valid.add(s);
        } else {
          cached.remove(cacheKey);
        }
      }
    }
    List<Long> moved = new ArrayList<>();
    if (changed) {
      cacheKeys.forEach(s -> directories.named(s).ifPresent(entry -> moved.add(entry.inode())));
    }
    long remainingNanos = valid.stream().mapToLong(s -> s.untilNanos() - now).max().orElse(0);
    CompletableFuture<Void> dropped =
        changed
            ? CompletableFuture.allOf(
                valid.stream().map(s -> drop(s, now)).toArray(CompletableFuture<?>[]::new))
            : new CompletableFuture<>();
    CompletableFuture<Void> invalid =
        KernelCacheCoordinator.completeBy(dropped.copy(), now + remainingNanos)
            .thenRun(() -> forget(valid));
    if (moved.isEmpty()) {
      return invalid;
    }
    CompletableFuture<Void> followed =
        dropped.thenCompose(
            none ->
                CompletableFuture.allOf(
                    moved.stream().map(renames::follow).toArray(CompletableFuture<?>[]::new)));
    // A directory whose name was dropped has no path until it has been followed.
    return valid.stream().anyMatch(s -> moved.contains(s.inode()))
        ? CompletableFuture.allOf(
            invalid, KernelCacheCoordinator.completeBy(followed, now + FOLLOW_NANOS))
        : invalid;
  }

  /**
   * Must run only after the invalidation, because a rename in flight may still carry a timeout
   * over.
   */
  private synchronized void forget(List<CacheEntry> dropped) {
    dropped.forEach(s -> cached.remove(DelegationCacheKeys.ofName(s.directory(), s.name()), s));
  }

  private CompletableFuture<Void> drop(CacheEntry s, long since) {
    return notifier
        .invalidateEntry(s.directory(), s.name(), 0)
        .thenRun(
            () -> {
              long now = System.nanoTime();
              if (now - since > SLOW_NANOS) {
                synchronized (this) {
                  busyUntil[DelegationCacheKeys.slot(s.directory(), BUSY_BITS)] = now + BUSY_NANOS;
                }
              }
            });
  }
}
