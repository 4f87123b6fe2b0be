package io.troupe.fuse.ops;

import io.troupe.actors.ask.AsyncResultCombinators;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.actors.volume.AttributeChange;
import io.troupe.fuse.cache.KernelCacheCoordinator;
import io.troupe.fuse.transport.KernelNotifier;
import io.troupe.fuse.transport.PageCacheInvalidator;
import io.troupe.gateway.fs.InodeFileSystem;
import io.troupe.gateway.succession.IdempotencyRecord;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** The state that the operations of one mount share. */
final class FuseSession {
  private static final int TASK_DELAY_MILLIS = 500;
  private static final int UNMOUNT_PATIENCE_SECONDS = 5;

  private final InodeFileSystem fs;
  private final KernelCachePolicy cachePolicy;
  private final InstantSource clock;
  private final FuseHandleTable handles = new FuseHandleTable();
  private final PendingSyncErrors syncErrors = new PendingSyncErrors();
  private final PageCacheRevalidator pages = new PageCacheRevalidator();
  private final KernelReportedAttributeCache attributes = new KernelReportedAttributeCache();
  private final KernelReportedDentryCache names = new KernelReportedDentryCache();
  private final RemovedInodeCache removed = new RemovedInodeCache();
  private final StaleDentryOpenDetector staleOpenDetector = new StaleDentryOpenDetector();
  private final DirectIoAppendSequencer appends =
      new DirectIoAppendSequencer(
          (delay, task) ->
              CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS)
                  .execute(task));
  private final EstaleRetryPreopener preopener;
  private final AccessTimeUpdater accessTimeUpdater;
  private final AllocatedSizeCache allocatedSizes;
  private final KernelNotifier notifier = new KernelNotifier();
  private final PageCacheInvalidator pageInvalidator = new PageCacheInvalidator(notifier);
  private final KernelCacheCoordinator kernel;
  private final FuseFileLockCoordinator locking;
  private final FuseInitHandler init;
  private final HandoverStateRecorder handover;
  private final NegativeCapabilityXattrCache createdFiles;
  private final NegativeAclCache negativeAcls;
  private final VolumeSyncer syncer;

  FuseSession(
      InodeFileSystem fs,
      KernelCachePolicy cachePolicy,
      InstantSource clock,
      boolean setsAccessTimes) {
    this.fs = fs;
    this.cachePolicy = cachePolicy;
    this.handover = new HandoverStateRecorder(fs);
    this.init = new FuseInitHandler(cachePolicy);
    this.clock = clock;
    this.kernel =
        new KernelCacheCoordinator(
            fs,
            notifier,
            pageInvalidator,
            cachePolicy.entries(),
            cachePolicy.attributes(),
            init::expiresNames);
    Executor delayed = CompletableFuture.delayedExecutor(TASK_DELAY_MILLIS, TimeUnit.MILLISECONDS);
    this.allocatedSizes = new AllocatedSizeCache(fs, clock);
    this.preopener = new EstaleRetryPreopener(fs, delayed);
    this.accessTimeUpdater = new AccessTimeUpdater(fs, clock, delayed, setsAccessTimes);
    this.locking = new FuseFileLockCoordinator(fs.locks(), handover, pageInvalidator);
    this.createdFiles = new NegativeCapabilityXattrCache(clock, cachePolicy.attributes());
    this.negativeAcls = new NegativeAclCache(clock);
    this.syncer =
        new VolumeSyncer(
            fs, CompletableFuture.delayedExecutor(UNMOUNT_PATIENCE_SECONDS, TimeUnit.SECONDS));
  }

  InodeFileSystem fs() {
    return fs;
  }

  HandoverStateRecorder handover() {
    return handover;
  }

  VolumeSyncer syncer() {
    return syncer;
  }

  FuseInitHandler init() {
    return init;
  }

  KernelCachePolicy cachePolicy() {
    return cachePolicy;
  }

  /** Returns the source of timestamps that the kernel leaves to the server. */
  InstantSource clock() {
    return clock;
  }

  FuseHandleTable handles() {
    return handles;
  }

  PendingSyncErrors syncErrors() {
    return syncErrors;
  }

  PageCacheRevalidator pages() {
    return pages;
  }

  KernelReportedAttributeCache attributes() {
    return attributes;
  }

  /** Drops the state of an inode that the kernel has evicted. */
  void forgotten(long inode) {
    pages.forgotten(inode);
    kernel.directories().remove(inode);
    removed.forgotten(inode);
  }

  /** Stops background work and cancels lock waits, at unmount. */
  void shutDown() {
    fs.locks().end();
    accessTimeUpdater.discardQueued();
    preopener.releaseAll();
    kernel.renames().stop();
  }

  EstaleRetryPreopener preopener() {
    return preopener;
  }

  AccessTimeUpdater accessTimes() {
    return accessTimeUpdater;
  }

  AllocatedSizeCache allocatedSizes() {
    return allocatedSizes;
  }

  FuseFileLockCoordinator locking() {
    return locking;
  }

  KernelNotifier notifier() {
    return notifier;
  }

  KernelCacheCoordinator kernel() {
    return kernel;
  }

  /** Releases a handle that the kernel has closed or never received. */
  CompletionStage<Result<Done>> release(long inode, long handle) {
    if (handles.released(handle)) {
      kernel.pages().released(inode);
      kernel.sizes().released(inode);
      appends.released(handle);
      syncErrors.released(handle);
    }
    return handover.release(inode, handle);
  }

  /** Completes when the kernel may be given the result of a truncate or attribute change. */
  CompletionStage<Result<Attributes>> changed(CompletionStage<Result<Attributes>> change) {
    return AsyncResultCombinators.then(
        change, a -> kernel.sizes().changed(a).thenApply(none -> Result.ok(a)));
  }

  /**
   * Changes attributes as an additional step of a request. The step names the requesting user, but
   * leaves the request's idempotency record to the main operation.
   */
  CompletionStage<Result<Attributes>> setAttributesAs(int uid, long inode, AttributeChange change) {
    return IdempotencyRecord.NONE.by(uid).during(() -> fs.setAttributes(inode, change));
  }

  DirectIoAppendSequencer appends() {
    return appends;
  }

  PageCacheInvalidator pageInvalidator() {
    return pageInvalidator;
  }

  KernelReportedDentryCache names() {
    return names;
  }

  RemovedInodeCache removed() {
    return removed;
  }

  /**
   * Whether the kernel has probably reached the file through a stale name. True for a thread's
   * first request for an unlinked file that this mount has not removed.
   */
  boolean isStale(Attributes file, int thread) {
    return file.nlink() == 0
        && removed.of(file.inode()).isEmpty()
        && !staleOpenDetector.wasRefused(thread, file.inode());
  }

  NegativeCapabilityXattrCache createdFiles() {
    return createdFiles;
  }

  NegativeAclCache negativeAcls() {
    return negativeAcls;
  }
}
