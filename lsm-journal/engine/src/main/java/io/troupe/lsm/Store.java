package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.LocalDirectoryDisk;
import io.troupe.lsm.tool.Loss;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * An ordered key-value store in one directory, for one process at a time. Thread-safe.
 *
 * <p>The store uses group commit: one thread writes together all commits that arrived during the
 * previous sync. Commits complete, and become visible, in sequence order. Background threads flush
 * memtables, compact tables and preallocate log segments; they sleep when idle.
 *
 * <p>After a write or sync error, the store stays readable but rejects writes with FAILED until it
 * is reopened. On a nearly full disk, batches with puts fail with NO_SPACE while delete-only
 * batches succeed. Puts resume automatically when space is available.
 */
public final class Store implements Reader, AutoCloseable {

  private final LsmEngine engine;
  private final CommitQueue commits;
  private final AtomicBoolean closing = new AtomicBoolean();
  private final StoreBackgroundWorker flusher;
  private final List<StoreBackgroundWorker> compactors = new ArrayList<>();
  private final StoreBackgroundWorker preparer;
  private final FsyncOverlappingTaskRunner inserter = FsyncOverlappingTaskRunner.threaded();
  private final CompletionStage<IOException> failed;
  private volatile Volunteers volunteers = Volunteers.NONE;

  private Store(Disk disk, StoreOptions options) throws IOException {
    this.engine = LsmEngine.open(disk, options, new WorkerScheduler(), System::nanoTime);
    this.failed = engine.whenFailed().thenApplyAsync(cause -> cause, Store::runOnNewThread);
    this.commits = new CommitQueue(options, engine);
    this.flusher =
        new StoreBackgroundWorker(
            "lsm-flush", engine::flush, commits::onBackgroundProgress, engine::fail);
    for (int i = 1; i <= options.compactionThreads(); i++) {
      compactors.add(
          new StoreBackgroundWorker(
              "lsm-compact-" + i, engine::compact, commits::onBackgroundProgress, engine::fail));
    }
    this.preparer =
        new StoreBackgroundWorker(
            "lsm-prepare", engine::prepare, commits::onBackgroundProgress, engine::fail);
  }

  /**
   * Opens the store in a directory, which is created if missing.
   *
   * @throws CorruptionException if stored data is corrupt; names the file and offset
   * @throws IOException if another process has the store open, or on an I/O error
   */
  public static Store open(Path directory, StoreOptions options) throws IOException {
    return open(LocalDirectoryDisk.in(directory), options);
  }

  /**
   * Opens a store read-only. Writes nothing, not even for crash recovery. Several processes may do
   * so concurrently, once each, provided that none has the store open for writing.
   *
   * @throws CorruptionException if stored data is corrupt; names the file and offset
   * @throws IOException if there is no store, if it is open for writing, or on an I/O error
   */
  public static ReadOnlyStore openReadOnly(Path directory, StoreOptions options)
      throws IOException {
    return ReadOnlyStore.open(LocalDirectoryDisk.readOnly(directory), options);
  }

  /**
   * Verifies every byte of a checkpoint and restores it as a new store. The checkpoint is
   * unchanged.
   *
   * @param checkpoint a directory written by {@link #checkpoint} or {@link Snapshot#materialise}
   * @param directory an empty directory; created if missing
   * @return the sequence number of the last restored commit
   * @throws CorruptionException if the checkpoint is corrupt; nothing was restored
   * @throws IOException on an I/O error or a full disk, as the message states. The copied files are
   *     removed; the directory cannot be opened, but the restore can be retried
   */
  public static long restore(Path checkpoint, Path directory) throws IOException {
    return CheckpointRestorer.run(
        LocalDirectoryDisk.readOnly(checkpoint),
        LocalDirectoryDisk.in(directory),
        StoreOptions.small());
  }

  /** Opens a store on any implementation of a disk, such as one that injects delays. */
  public static Store open(Disk disk, StoreOptions options) throws IOException {
    var store = new Store(disk, options);
    store.inserter.start();
    store.commits.start();
    store.flusher.start();
    store.compactors.forEach(StoreBackgroundWorker::start);
    store.preparer.start();
    return store;
  }

  /**
   * The index of that name. It is created on first use, and durable with the first commit that
   * writes to it.
   */
  public Index index(String name) {
    return engine.index(name);
  }

  /**
   * Returns all indices in id order, including those that {@link #index} created but that have not
   * been written to.
   */
  public List<Index> indices() {
    return engine.indices();
  }

  /**
   * Sets the caller-runs policy, which lets committing threads write the log instead of waking the
   * log thread.
   */
  public void setVolunteers(Volunteers threads) {
    volunteers = threads;
  }

  /**
   * Commits a batch atomically across all its indices. Never blocks, except that a batch with
   * {@link WriteBatch#expect preconditions} may read from disk.
   *
   * @return the sequence number, or a {@link StoreException}. Completed on the thread that writes
   *     the log, possibly {@link Volunteers a caller}, so dependent stages must be fast or
   *     asynchronous
   * @throws IllegalArgumentException if the batch uses an index of another store
   */
  public CompletionStage<Long> commit(WriteBatch batch, Durability durability) {
    PendingCommit commit = begin(batch, durability);
    if (!commit.done().isDone()) {
      commits.add(commit, volunteers);
    }
    return commit.done();
  }

  /**
   * Like {@link #commit} with {@link Durability#OS}, but writes on the calling thread if the log is
   * idle and no sync is due. That takes a few microseconds and saves two wake-ups.
   */
  public CompletionStage<Long> commitHere(WriteBatch batch) {
    PendingCommit commit = begin(batch, Durability.OS);
    boolean syncDue = engine.nanosToSync() == 0;
    if (!commit.done().isDone() && (syncDue || !commits.tryWriteInline(commit))) {
      commits.add(commit, volunteers);
    }
    return commit.done();
  }

  /**
   * Commits a batch and waits uninterruptibly. Cheaper than awaiting {@link #commit}, because the
   * calling thread writes the log if it is idle. Do not call from an actor: this method blocks for
   * syncs and write stalls.
   *
   * @return the sequence number
   * @throws StoreException if the commit failed
   */
  public long commitAndWait(WriteBatch batch, Durability durability) {
    PendingCommit commit = begin(batch, durability);
    if (!commit.done().isDone() && !commits.tryWriteInline(commit)) {
      commits.add(commit);
    }
    return commit.await();
  }

  private PendingCommit begin(WriteBatch batch, Durability durability) {
    List<Index> indices = batch.indices();
    for (int i = 0; i < indices.size(); i++) {
      checkIndex(indices.get(i));
    }
    for (WriteBatch.Expectation expected : batch.expectations()) {
      checkIndex(expected.index());
    }
    try {
      return new PendingCommit(batch, durability, new CompletableFuture<>(), engine.observe(batch));
    } catch (StoreException e) {
      return new PendingCommit(
          batch, durability, CompletableFuture.failedFuture(e), PreconditionReadSet.NONE);
    }
  }

  private void checkIndex(Index index) {
    if (!engine.has(index)) {
      throw new IllegalArgumentException("the index does not belong to this store: " + index);
    }
  }

  @Override
  public Optional<byte[]> get(Index index, byte[] key) {
    return engine.get(index, key, -1);
  }

  @Override
  public <T> @Nullable T read(Index index, byte[] key, ValueReader<T> reader) {
    return engine.read(index, key, -1, reader);
  }

  @Override
  public Optional<Versioned> getVersioned(Index index, byte[] key) {
    return engine.getVersioned(index, key, -1);
  }

  @Override
  public Cursor cursor(Index index, KeyRange range) {
    return engine.cursor(index, range, -1, false);
  }

  @Override
  public Cursor cursorReverse(Index index, KeyRange range) {
    return engine.cursor(index, range, -1, true);
  }

  /** Pins the newest committed state. Costs nothing to make. */
  public Snapshot snapshot() {
    return engine.snapshot();
  }

  /**
   * Sets whether the calling thread's reads are limited to memory, including the kernel's page
   * cache. A read that needs the disk then throws {@link io.troupe.lsm.disk.NotCachedException},
   * after which its cursor can only be closed. The thread must not commit in this mode.
   *
   * @return the previous setting, which the caller restores
   */
  public boolean setCacheOnly(boolean isOn) {
    return engine.setCacheOnly(isOn);
  }

  /**
   * Estimates a range's size, without I/O, as that of the table files that lie wholly within it.
   */
  public long tableBytes(Index index, KeyRange range) {
    return engine.tableBytes(index, range);
  }

  /**
   * Verifies every byte of one table file, bypassing the block cache, while the store is in use.
   * Blocks until the file is read.
   *
   * @param of the indices whose tables are verified
   * @param below {@link Long#MAX_VALUE} at first, and then the previous result
   * @return the number of the verified table, or empty if none is left
   * @throws CorruptionException when the table does not verify
   */
  public OptionalLong verifyTable(Collection<Index> of, long below) throws IOException {
    return engine.verifyTable(of, below);
  }

  /**
   * The number of the table that {@link #verifyTable} would read now, or empty if none is left.
   * Reads no file, so a caller can use it to skip a table that fails.
   */
  public OptionalLong nextTable(Collection<Index> of, long below) {
    return engine.nextTable(of, below);
  }

  /**
   * Creates a point-in-time copy while writes continue, and blocks until it is durable. The copy
   * includes every commit completed before the call. On the same file system, tables are
   * hard-linked, which is fast and uses no space while the store still has them. The copy is itself
   * a store: open it directly or pass it to {@link #restore}.
   *
   * @param directory must be empty or hold an incomplete checkpoint (which cannot be opened);
   *     created if missing
   * @return the sequence number of the last commit in the copy
   * @throws StoreException CLOSED, FAILED, or NO_SPACE if the memtable cannot be flushed
   * @throws IOException if the copy cannot be written
   */
  public long checkpoint(Path directory) throws IOException {
    return checkpoint(LocalDirectoryDisk.in(directory), Optional.empty());
  }

  /**
   * Like {@link #checkpoint(Path)}, but incremental, for a directory on another file system:
   * identical tables of an earlier checkpoint there are hard-linked instead of copied.
   */
  public long checkpoint(Path directory, Path earlier) throws IOException {
    return checkpoint(
        LocalDirectoryDisk.in(directory), Optional.of(LocalDirectoryDisk.readOnly(earlier)));
  }

  private long checkpoint(Disk target, Optional<Disk> earlier) throws IOException {
    long wanted = engine.lastSequence();
    boolean interrupted = false;
    try {
      while (!engine.isFlushed(wanted)) {
        if (closing.get()) {
          throw new StoreException(StoreException.Kind.CLOSED, "the store is closed");
        }
        Optional<IOException> failure = engine.failure();
        if (failure.isPresent()) {
          throw new StoreException(StoreException.Kind.FAILED, "the store failed", failure.get());
        }
        if (engine.blockedBySpace()) {
          throw new StoreException(
              StoreException.Kind.NO_SPACE, "not enough disk space to flush the memtable");
        }
        interrupted |= commits.flushUpTo(wanted);
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
    return engine.checkpoint(target, earlier);
  }

  /**
   * Tails the write-ahead log.
   *
   * @param from sequence number of the first batch, at most the newest plus one
   * @param durable true to return only synced batches, false to return all visible ones
   * @param more called on the writing thread when a batch may be available after an empty {@link
   *     LogTail#poll}; must be fast, like sending a message to an actor
   */
  public LogTail tail(long from, boolean durable, Runnable more) {
    return engine.tail(from, durable, more);
  }

  /** Whether the disk has enough free space to accept puts. Cheap; up to 100 ms stale. */
  public boolean hasRoom() {
    return engine.hasFreeSpace();
  }

  /**
   * Whether half of the reserved space remains for essential writes, those {@linkplain
   * WriteBatch#reclaiming marked} to proceed on a nearly full disk. Cached like {@link #hasRoom}.
   */
  public boolean hasReserve() {
    return engine.hasReserve();
  }

  /** Returns the error that made the store read-only, if any. */
  public Optional<IOException> failure() {
    return engine.failure();
  }

  /**
   * Completes with {@link #failure} when the store fails permanently. Only reopening recovers it,
   * so a process that depends on the store should restart. Neither a full disk nor {@link #close}
   * completes this stage. Dependent stages run on a dedicated thread, and may block or close the
   * store.
   */
  public CompletionStage<IOException> whenFailed() {
    return failed;
  }

  /**
   * Returns the data losses that {@code troupe lsm repair} recorded for indices with a name prefix,
   * unless {@linkplain #resolveLosses resolved} for that prefix. Lost data looks as if it had never
   * been written, so check this before relying on earlier writes. A loss without an {@link
   * Loss#index index} may affect any index.
   */
  public List<Loss> losses(String prefix) {
    return engine.losses().of(prefix);
  }

  /**
   * Marks losses as resolved for an index name prefix, so that {@link #losses} no longer reports
   * them for it. Durable on return. Make any corrective writes durable first.
   *
   * @throws IOException if the change cannot be written; the losses are then reported again
   */
  public void resolveLosses(String prefix, Collection<Loss> losses) throws IOException {
    engine.losses().resolve(prefix, losses);
  }

  public StoreStats stats() {
    return engine.stats(commits.queuedBytes());
  }

  /**
   * Completes and syncs the pending commits, and stops the threads. Later calls fail with CLOSED.
   */
  @Override
  public void close() {
    if (!closing.compareAndSet(false, true)) {
      return;
    }
    commits.close();
    engine.stopMerging();
    List<StoreBackgroundWorker> workers = new ArrayList<>(compactors);
    workers.add(flusher);
    workers.add(preparer);
    for (StoreBackgroundWorker worker : workers) {
      worker.stop();
      StoreBackgroundWorker.joinUninterruptibly(worker.thread());
    }
    inserter.stop().ifPresent(StoreBackgroundWorker::joinUninterruptibly);
    try {
      engine.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Runs a failure callback on a new thread, because the failing thread may hold the log lock or be
   * joined by {@link #close}.
   */
  private static void runOnNewThread(Runnable callback) {
    try {
      Thread thread = new Thread(callback, "lsm-failed");
      thread.setDaemon(true);
      thread.start();
    } catch (OutOfMemoryError e) { // cannot create a thread, which may be why the store failed
      callback.run();
    }
  }

  /**
   * Wakes the workers. Each worker checks for work when it starts, so no signal is lost while the
   * engine opens.
   */
  private final class WorkerScheduler implements FlushCompactionTriggers {
    @Override
    public void flush() {
      flusher.signal();
    }

    @Override
    public void compact() {
      compactors.forEach(StoreBackgroundWorker::signal);
    }

    @Override
    public void prepare() {
      preparer.signal();
    }

    @Override
    public FsyncOverlappingTaskRunner secondThread() {
      return inserter;
    }
  }
}
