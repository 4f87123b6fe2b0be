package io.troupe.fuse.ops;

import io.troupe.actors.access.Steps;
import io.troupe.actors.errors.Done;
import io.troupe.actors.errors.Result;
import io.troupe.actors.fs.Attributes;
import io.troupe.fuse.cache.KernelCache;
import io.troupe.fuse.transport.Notifier;
import io.troupe.fuse.transport.PageDrops;
import io.troupe.gateway.fs.InodeFileSystem;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** The state that the operations of one mount share. */
final class Session {
  private static final int SOON_MILLIS = 500;

  private final InodeFileSystem fs;
  private final Caching caching;
  private final InstantSource clock;
  private final OpenFiles openFiles = new OpenFiles();
  private final PageHistory pages = new PageHistory();
  private final AttributeHistory attributes = new AttributeHistory();
  private final NameHistory names = new NameHistory();
  private final RemovedInodes removed = new RemovedInodes();
  private final StaleOpens staleOpens = new StaleOpens();
  private final AppendSequencer appends =
      new AppendSequencer(
          (delay, task) ->
              CompletableFuture.delayedExecutor(delay.toNanos(), TimeUnit.NANOSECONDS)
                  .execute(task));
  private final HeldOpens heldOpens;
  private final AccessTimes accessTimes;
  private final SpaceTaken spaceTaken;
  private final Notifier notifier = new Notifier();
  private final PageDrops pageDrops = new PageDrops(notifier);
  private final KernelCache kernel;
  private final FileLocking locking;
  private final Init init;
  private final Bequest bequest;
  private final NewFiles newFiles;
  private final PlainInodes plainInodes;

  Session(InodeFileSystem fs, Caching caching, InstantSource clock, boolean setsAccessTimes) {
    this.fs = fs;
    this.caching = caching;
    this.bequest = new Bequest(fs);
    this.init = new Init(caching);
    this.clock = clock;
    this.kernel =
        new KernelCache(
            fs, notifier, pageDrops, caching.entries(), caching.attributes(), init::expiresNames);
    Executor soon = CompletableFuture.delayedExecutor(SOON_MILLIS, TimeUnit.MILLISECONDS);
    this.spaceTaken = new SpaceTaken(fs, clock);
    this.heldOpens = new HeldOpens(fs, soon);
    this.accessTimes = new AccessTimes(fs, clock, soon, setsAccessTimes);
    this.locking = new FileLocking(fs.locks(), bequest, pageDrops);
    this.newFiles = new NewFiles(clock, caching.attributes());
    this.plainInodes = new PlainInodes(clock);
  }

  InodeFileSystem fs() {
    return fs;
  }

  Bequest bequest() {
    return bequest;
  }

  Init init() {
    return init;
  }

  Caching caching() {
    return caching;
  }

  /** Returns the source of timestamps that the kernel leaves to the server. */
  InstantSource clock() {
    return clock;
  }

  OpenFiles openFiles() {
    return openFiles;
  }

  PageHistory pages() {
    return pages;
  }

  AttributeHistory attributes() {
    return attributes;
  }

  /** Drops the state of an inode that the kernel has evicted. */
  void forgotten(long inode) {
    pages.forgotten(inode);
    kernel.directories().remove(inode);
    removed.forgotten(inode);
  }

  /** Stops background work and cancels lock waits, at unmount. */
  void end() {
    fs.locks().end();
    accessTimes.end();
    heldOpens.end();
    kernel.renames().stop();
  }

  HeldOpens heldOpens() {
    return heldOpens;
  }

  AccessTimes accessTimes() {
    return accessTimes;
  }

  SpaceTaken spaceTaken() {
    return spaceTaken;
  }

  FileLocking locking() {
    return locking;
  }

  Notifier notifier() {
    return notifier;
  }

  KernelCache kernel() {
    return kernel;
  }

  /** Releases a handle that the kernel has closed or never received. */
  CompletionStage<Result<Done>> release(long inode, long handle) {
    if (openFiles.released(handle)) {
      kernel.pages().released(inode);
      kernel.sizes().released(inode);
      appends.released(handle);
    }
    return bequest.release(inode, handle);
  }

  /** Completes when the kernel may be given the result of a truncate or attribute change. */
  CompletionStage<Result<Attributes>> changed(CompletionStage<Result<Attributes>> change) {
    return Steps.then(change, a -> kernel.sizes().changed(a).thenApply(none -> Result.ok(a)));
  }

  AppendSequencer appends() {
    return appends;
  }

  PageDrops pageDrops() {
    return pageDrops;
  }

  NameHistory names() {
    return names;
  }

  RemovedInodes removed() {
    return removed;
  }

  /**
   * Whether the kernel has probably reached the file through a stale name. True for a thread's
   * first request for an unlinked file that this mount has not removed.
   */
  boolean isStale(Attributes file, int thread) {
    return file.nlink() == 0
        && removed.of(file.inode()).isEmpty()
        && !staleOpens.wasRefused(thread, file.inode());
  }

  NewFiles newFiles() {
    return newFiles;
  }

  PlainInodes plainInodes() {
    return plainInodes;
  }
}
