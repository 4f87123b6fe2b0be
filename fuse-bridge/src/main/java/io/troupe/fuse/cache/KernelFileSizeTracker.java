package io.troupe.fuse.cache;

import io.troupe.actors.fs.Attributes;
import io.troupe.fuse.transport.KernelNotifier;
import io.troupe.fuse.transport.PageCacheInvalidator;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the kernel's size of each open file from lagging behind the size that GETATTR reports.
 *
 * <p>Linux discards a GETATTR reply if the inode was updated or invalidated since the request, or
 * if a write is extending it ({@code fuse_change_attributes}). stat(2) still returns the reply, but
 * lseek(2), read(2) and page faults use the old size. So the mount raises the kernel's size with a
 * notification before it reports a larger one. {@link KernelFileSizeLowerBound} decides when.
 * Thread-safe.
 */
public final class KernelFileSizeTracker {
  /** A notification can wait for a page that a request to an unavailable OSD has locked. */
  private static final long WAIT_NANOS = Duration.ofSeconds(1).toNanos();

  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  /** Guarded by its own monitor, except {@code references}, which the map guards. */
  private static final class OpenFile {
    final KernelFileSizeLowerBound bound = new KernelFileSizeLowerBound();

    /** Handles and pending raises. A truncate after the last close still has to cancel a raise. */
    int references;

    CompletableFuture<Void> lastRaise = DONE;

    /** At most one raise runs and one is queued. */
    boolean isRaiseQueued;
  }

  private final KernelNotifier notifier;
  private final PageCacheInvalidator drops;
  private final Map<Long, OpenFile> files = new ConcurrentHashMap<>();

  KernelFileSizeTracker(KernelNotifier notifier, PageCacheInvalidator drops) {
    this.notifier = notifier;
    this.drops = drops;
  }

  /**
   * Counts a handle.
   *
   * @param cached the attributes that the kernel has, if they are known
   */
  public void opened(long inode, Optional<Attributes> cached) {
    files.compute(
        inode,
        (i, present) -> {
          OpenFile file = present == null ? new OpenFile() : present;
          if (file.references++ == 0) {
            cached.ifPresent(file.bound::reset);
          }
          return file;
        });
  }

  public void released(long inode) {
    files.computeIfPresent(inode, (i, file) -> --file.references == 0 ? null : file);
  }

  /** See {@link KernelFileSizeLowerBound#written}. */
  public void written(long inode, int thread, long offset, long end, boolean isCached) {
    OpenFile file = files.get(inode);
    if (file != null) {
      synchronized (file) {
        file.bound.written(thread, offset, end, isCached);
      }
    }
  }

  /** See {@link KernelFileSizeLowerBound#limitEntries}. */
  public void limitEntries(long inode, long sizeBytes) {
    OpenFile file = files.get(inode);
    if (file != null) {
      synchronized (file) {
        file.bound.limitEntries(sizeBytes);
      }
    }
  }

  /** The size that a lookup or listing may report. */
  public long entrySize(Attributes a) {
    OpenFile file = files.get(a.inode());
    if (file == null) {
      return a.sizeBytes();
    }
    synchronized (file) {
      return file.bound.entrySize(a.sizeBytes());
    }
  }

  /**
   * Records a local truncate or attribute change. Its reply has to wait for the returned stage, or
   * an earlier raise could undo the truncate in the kernel.
   */
  public CompletionStage<Void> changed(Attributes a) {
    OpenFile file = files.get(a.inode());
    if (file == null) {
      return DONE;
    }
    synchronized (file) {
      file.bound.reset(a);
      return bounded(file.lastRaise);
    }
  }

  /**
   * Prepares the kernel for a GETATTR reply.
   *
   * @param isStat whether the caller gets the reply itself, unlike a read or lseek
   * @return what the reply has to wait for, if anything
   */
  public Optional<CompletionStage<Void>> raise(Attributes a, int thread, boolean isStat) {
    OpenFile file = files.get(a.inode());
    if (file == null) {
      return Optional.empty();
    }
    synchronized (file) {
      if (!file.bound.needsRaise(a, thread, isStat, System.nanoTime())) {
        return Optional.empty();
      }
      if (!file.isRaiseQueued) {
        if (!retain(a.inode(), file)) {
          return Optional.empty();
        }
        file.isRaiseQueued = true;
        file.lastRaise =
            file.lastRaise.exceptionally(failure -> null).thenCompose(none -> run(a.inode(), file));
        var unused = file.lastRaise.whenComplete((none, failure) -> released(a.inode()));
      }
      return Optional.of(bounded(file.lastRaise));
    }
  }

  /** Adds a reference, unless the last one has been released meanwhile. */
  private boolean retain(long inode, OpenFile file) {
    OpenFile current =
        files.computeIfPresent(
            inode,
            (i, present) -> {
              if (present.equals(file)) {
                present.references++;
              }
              return present;
            });
    return file.equals(current);
  }

  private CompletionStage<Void> run(long inode, OpenFile file) {
    KernelFileSizeLowerBound.Raise raise;
    synchronized (file) {
      file.isRaiseQueued = false;
      raise = file.bound.nextRaise();
    }
    if (raise.dropsPages()) {
      drops.drop(inode, 0);
    }
    return drops
        .whenDropped(inode)
        .thenCompose(none -> notifier.raiseSize(inode, () -> begin(file, raise)))
        .thenRun(
            () -> {
              synchronized (file) {
                file.bound.finish(raise);
              }
            });
  }

  private static long begin(OpenFile file, KernelFileSizeLowerBound.Raise raise) {
    synchronized (file) {
      return file.bound.begin(raise);
    }
  }

  private static CompletionStage<Void> bounded(CompletableFuture<Void> raise) {
    return raise.isDone()
        ? DONE
        : KernelCacheCoordinator.completeBy(raise.copy(), System.nanoTime() + WAIT_NANOS);
  }
}
