package io.troupe.fuse.cache;

import io.troupe.actors.carry.CallerRunsThread;
import io.troupe.actors.fs.Attributes;
import io.troupe.fuse.libc.MmapAllocator;
import io.troupe.fuse.transport.PageCacheInvalidator;
import io.troupe.gateway.delegation.Delegations;
import io.troupe.gateway.snapshot.SnapshotInodeNumbers;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * Tracks and invalidates the kernel's cached pages of open files. Other files are revalidated at
 * their next open. Thread-safe.
 *
 * <p>After a recall, read(2) sees no stale pages, because it first requests the attributes, and
 * that reply waits. A memory mapping sees them until they are dropped. The recall waits for the
 * drop, unless the drop is blocked by a local request that may itself wait for the recall.
 */
public final class KernelPageCacheTracker {
  /**
   * Short, because a read that holds a page lock may be waiting for the truncate that caused the
   * recall.
   */
  private static final long READ_WAIT_NANOS = Duration.ofMillis(100).toNanos();

  /** Dropping gigabytes takes longer, but the delegation lease must not expire meanwhile. */
  private static final long MAX_WAIT_NANOS = Duration.ofSeconds(1).toNanos();

  /** Smaller files keep their pages, and a stream rarely waits for an eviction. */
  private static final long MIN_EVICTED_BYTES = 16 << 20;

  /** An eviction ends at a multiple of this, before any folio that the current write has locked. */
  private static final long MAX_FOLIO_BYTES = 2 << 20;

  private static final int PAGE_BYTES = MmapAllocator.kernelPageBytes();

  private static final class OpenFile {
    int handles;
    int reads;
    int writes;
    boolean mayHavePages;

    /** The kernel has no pages from this offset on, once the pending drops are done. */
    long uncachedFrom;

    /** The range of the latest consecutive writes, without its evicted part. */
    long writtenFrom;

    long writtenEnd;

    /** Whether a READ has arrived since the first open. */
    boolean wasRead;

    /** When the last write through the page cache ended, or else the time of the first open. */
    long writtenNanos = System.nanoTime();

    /** Covers the READs that have arrived since then. */
    Optional<FileAccess> recentReads = Optional.empty();

    CompletableFuture<Void> filled = CompletableFuture.completedFuture(null);
    Optional<CompletableFuture<Void>> awaited = Optional.empty();

    void markCached() {
      mayHavePages = true;
      uncachedFrom = Long.MAX_VALUE;
    }
  }

  private final Delegations delegations;
  private final PageCacheInvalidator drops;
  private final Map<Long, OpenFile> files = new HashMap<>();

  KernelPageCacheTracker(Delegations delegations, PageCacheInvalidator drops) {
    this.delegations = delegations;
    this.drops = drops;
  }

  /**
   * Counts a handle before the kernel gets it.
   *
   * @param isUnchanged whether the attributes show no change since the kernel cached the pages
   * @return whether the kernel may keep the pages
   */
  public boolean opened(Attributes a, boolean isUnchanged) {
    opened(a.inode(), isUnchanged);
    return isUnchanged
        && (!delegations.areTaken()
            || SnapshotInodeNumbers.isInSnapshot(a.inode())
            || delegations.validNanos(a) > 0);
  }

  /** Counts a handle that the kernel has, or gets. Waits for a {@link #fill} of the file. */
  public void opened(long inode, boolean mayHavePages) {
    CompletableFuture<Void> filled;
    synchronized (this) {
      OpenFile file = files.computeIfAbsent(inode, i -> new OpenFile());
      if (file.handles++ > 0) {
        drops.expectInvalidation(inode);
      }
      if (mayHavePages) {
        file.markCached();
      }
      filled = file.filled;
    }
    if (!filled.isDone()) {
      CallerRunsThread.beforeWaiting();
      filled.join();
    }
  }

  /**
   * Replaces all pages of a file whose only handle the kernel is about to get. Without a handle no
   * request has a page locked, so {@code store} cannot block, and other opens wait for it.
   *
   * @param store reads the current content and gives it to the kernel; false if it could not
   * @return whether the pages may stay; otherwise the open must drop them
   */
  public boolean fill(Attributes a, BooleanSupplier store) {
    CompletableFuture<Void> filled = new CompletableFuture<>();
    OpenFile file;
    synchronized (this) {
      file = files.get(a.inode());
      if (file == null || file.handles != 1) {
        return false;
      }
      file.filled = filled;
    }
    try {
      if (!store.getAsBoolean()) {
        return false;
      }
      // Later recalls drop these pages. An earlier recall or truncate has ended the validity.
      synchronized (this) {
        file.markCached();
      }
      return delegations.validNanos(a) > 0;
    } finally {
      filled.complete(null);
    }
  }

  /** Notes a reply with attributes, whose mtime or size may make the kernel drop the pages. */
  public synchronized void reported(Attributes a) {
    if (files.containsKey(a.inode())) {
      drops.expectInvalidation(a.inode());
    }
  }

  public synchronized void released(long inode) {
    files.computeIfPresent(inode, (i, file) -> --file.handles == 0 ? null : file);
  }

  /** Runs a READ, and counts it while it is in flight. */
  public <T> CompletionStage<T> trackRead(
      long inode, FileAccess access, Supplier<CompletionStage<T>> read) {
    return trackRequest(inode, Optional.of(access), read);
  }

  /** Runs a WRITE, and counts it while it is in flight. */
  public <T> CompletionStage<T> trackWrite(long inode, Supplier<CompletionStage<T>> write) {
    return trackRequest(inode, Optional.empty(), write);
  }

  private <T> CompletionStage<T> trackRequest(
      long inode, Optional<FileAccess> read, Supplier<CompletionStage<T>> request) {
    int reads = read.isPresent() ? 1 : 0;
    int writes = 1 - reads;
    OpenFile file;
    Optional<CompletableFuture<Void>> awaited;
    synchronized (this) {
      file = files.getOrDefault(inode, new OpenFile());
      file.markCached();
      if (read.isPresent()) {
        file.wasRead = true;
        file.recentReads = file.recentReads.map(read.get()::union).or(() -> read);
      }
      file.reads += reads;
      file.writes += writes;
      awaited = file.awaited.filter(dropped -> !dropped.isDone());
    }
    if (awaited.isPresent()) {
      var unused =
          KernelCacheCoordinator.completeBy(
              awaited.get(), System.nanoTime() + (writes > 0 ? 0 : READ_WAIT_NANOS));
    }
    return start(request)
        .whenComplete(
            (result, failure) -> {
              synchronized (this) {
                file.reads -= reads;
                file.writes -= writes;
              }
            });
  }

  /** Turns a thrown exception into a failed stage, so that the dependent stages still run. */
  private static <T> CompletionStage<T> start(Supplier<CompletionStage<T>> request) {
    return CompletableFuture.completedFuture(request).thenCompose(Supplier::get);
  }

  /**
   * Runs a write(2) through the page cache like {@link #trackWrite}, and then invalidates the pages
   * that a concurrent READ may have filled with the old data.
   *
   * @param evicts whether to evict the pages behind a sequential writer until the file is read. The
   *     result waits for the eviction, so the inode's lock keeps other writes away from those pages
   */
  public <T> CompletionStage<T> trackCachedWrite(
      long inode,
      FileAccess access,
      long oldSizeBytes,
      boolean evicts,
      Supplier<CompletionStage<T>> write) {
    FileAccess unlocked = access.withoutLockedPage(PAGE_BYTES, oldSizeBytes);
    return trackWrite(
        inode,
        () -> {
          Optional<CompletionStage<Void>> eviction =
              evicts ? evictBehind(inode, access) : Optional.empty();
          CompletionStage<T> written =
              start(write)
                  .thenCompose(
                      result -> dropRacingReads(inode, unlocked).thenApply(none -> result));
          return eviction.isEmpty()
              ? written
              : written.thenCombine(eviction.get(), (result, none) -> result);
        });
  }

  /**
   * Linux unlocks a page between changing it and sending its WRITE. An invalidation can remove the
   * page then, and another thread can read the old data into a new one. A memory mapping would keep
   * that page.
   *
   * <p>This invalidation must end before the reply, or it could race with the next write.
   */
  private CompletionStage<Void> dropRacingReads(long inode, FileAccess unlocked) {
    synchronized (this) {
      OpenFile file = files.getOrDefault(inode, new OpenFile());
      boolean mayBeStale =
          file.recentReads.filter(unlocked::mayRaceWith).isPresent()
              && drops.mayHaveInvalidatedSince(inode, file.writtenNanos);
      file.recentReads = Optional.empty();
      file.writtenNanos = System.nanoTime();
      if (!mayBeStale) {
        return CompletableFuture.completedFuture(null);
      }
    }
    return KernelCacheCoordinator.completeBy(
        drops.evict(inode, unlocked.from(), unlocked.end() - unlocked.from()).toCompletableFuture(),
        System.nanoTime() + MAX_WAIT_NANOS);
  }

  private Optional<CompletionStage<Void>> evictBehind(long inode, FileAccess write) {
    long offset = write.from();
    long from;
    long end = offset - offset % MAX_FOLIO_BYTES;
    synchronized (this) {
      OpenFile file = files.get(inode);
      if (file == null || file.wasRead) {
        return Optional.empty();
      }
      from = offset == file.writtenEnd ? file.writtenFrom : offset;
      file.writtenEnd = write.end();
      if (end - from < MIN_EVICTED_BYTES) {
        file.writtenFrom = from;
        return Optional.empty();
      }
      file.writtenFrom = end;
    }
    return Optional.of(drops.evict(inode, from, end - from));
  }

  /**
   * Drops the pages from an offset on, after a write that has bypassed them. Such a write locks no
   * page, so its reply can wait for the result.
   */
  public CompletionStage<Void> bypassed(long inode, long offset) {
    synchronized (this) {
      OpenFile file = files.get(inode);
      if (file == null || file.uncachedFrom <= offset) {
        return CompletableFuture.completedFuture(null);
      }
      file.uncachedFrom = offset;
    }
    drops.drop(inode, offset);
    return KernelCacheCoordinator.completeBy(
        drops.whenDropped(inode).toCompletableFuture().copy(), System.nanoTime() + MAX_WAIT_NANOS);
  }

  /** Returns the open inodes that match. */
  public synchronized List<Long> inodes(LongPredicate filter) {
    return files.keySet().stream().filter(filter::test).toList();
  }

  /** Invalidates the file's pages. Returns empty if there is nothing to wait for. */
  Optional<CompletableFuture<Void>> recalled(long inode) {
    CompletableFuture<Void> dropped = new CompletableFuture<>();
    Optional<CompletableFuture<Void>> before;
    long waitNanos;
    synchronized (this) {
      OpenFile file = files.get(inode);
      if (file == null || !file.mayHavePages) {
        return Optional.empty();
      }
      file.mayHavePages = false;
      before = file.awaited;
      file.awaited = Optional.of(dropped);
      waitNanos = file.writes > 0 ? 0 : file.reads > 0 ? READ_WAIT_NANOS : MAX_WAIT_NANOS;
    }
    drops.drop(inode, 0);
    var unused = drops.whenDropped(inode).thenRun(() -> dropped.complete(null));
    if (before.isPresent()) {
      // A request that blocks this drop also blocks the earlier one, so end both waits together.
      var ignored = dropped.thenRun(() -> before.get().complete(null));
    }
    return Optional.of(KernelCacheCoordinator.completeBy(dropped, System.nanoTime() + waitNanos));
  }
}
