package io.troupe.lsm;

import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.disk.NoSpaceException;
import io.troupe.lsm.memory.LsmNativeMemoryBudget;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.table.BlockCache;
import io.troupe.lsm.table.OpenSstableCache;
import io.troupe.lsm.tool.Losses;
import io.troupe.lsm.version.LsmTreeVersion;
import io.troupe.lsm.version.SstableMetadata;
import io.troupe.lsm.wal.WalCleanCloseMarker;
import io.troupe.lsm.wal.WalSegmentPool;
import io.troupe.lsm.wal.WalSegments;
import io.troupe.lsm.wal.WalTailReader;
import io.troupe.lsm.wal.WalWriter;
import java.io.Closeable;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store without its threads. {@link Store} runs {@link #write}, {@link #flush}, {@link
 * #compact} and {@link #prepare} on dedicated threads; tests run them all on one. Any thread may
 * read.
 *
 * <p>Crash safety depends on this order: sync the tables, then the directory, then the manifest
 * edit that references them, and only then delete log segments and older tables.
 */
final class LsmEngine implements AutoCloseable {

  /** How a step of background work ended. */
  enum StepResult {
    /** Something was done; there may be more. */
    MORE,
    /** There is nothing to do. */
    IDLE,
    /** The disk is full; retry later. */
    NO_SPACE
  }

  private static final Logger LOG = LoggerFactory.getLogger(Store.class);

  private final Closeable lock;
  private final LsmIndexRegistry indexRegistry;
  private final BlockCache blocks;
  private final WalSegmentPool pool;
  private final WalSegments log;
  private final WalWriter wal;
  private final LsmEngineContext core;
  private final ManifestUpdater manifestUpdater;
  private final CommitPipeline commits;
  private final MemtableFlusher flusher;
  private final Compactor compactor;
  private final StoreReadPath storeReadPath;

  private LsmEngine(
      Disk disk,
      StoreOptions options,
      Closeable lock,
      FlushCompactionTriggers background,
      LongSupplier nanoClock,
      LsmNativeMemoryBudget memory,
      LsmStoreRecovery.RecoveredState recovered) {
    this.lock = lock;
    this.indexRegistry = recovered.indexRegistry();
    this.blocks = new BlockCache(options.blockCacheBytes());
    this.pool = recovered.pool();
    this.wal = recovered.wal();
    this.log = recovered.log();
    var readViewRegistry =
        new ReadViewRegistry(
            new Memtable(wal.segment(), recovered.slabs()),
            recovered.memtables(),
            recovered.version(),
            background::compact);
    var tables = new OpenSstableCache(disk, blocks, options.maxOpenTables(), memory);
    this.core =
        new LsmEngineContext(
            disk,
            options,
            background,
            nanoClock,
            recovered.space(),
            readViewRegistry,
            tables,
            recovered.losses(),
            memory,
            recovered.lastSequence());
    this.manifestUpdater = new ManifestUpdater(core, recovered.manifest(), recovered.nextFile());
    this.commits =
        new CommitPipeline(
            core,
            indexRegistry,
            wal,
            new WalGroupWriter(wal, recovered.declared(), options.epoch()),
            recovered.slabs());
    var throttle = new CompactionThrottle(core);
    this.flusher = new MemtableFlusher(core, manifestUpdater, throttle, log);
    this.compactor = new Compactor(core, manifestUpdater, throttle);
    this.storeReadPath = new StoreReadPath(core, indexRegistry);
  }

  /**
   * Opens a store: reads the manifest, replays the log, starts a new segment and a new manifest.
   */
  static LsmEngine open(
      Disk disk, StoreOptions wanted, FlushCompactionTriggers background, LongSupplier nanoClock)
      throws IOException {
    var memory = new LsmNativeMemoryBudget(wanted.memoryLimit());
    StoreOptions options = wanted.fittedTo(wanted.memoryLimit());
    Closeable lock = disk.lock();
    boolean done = false;
    try {
      LsmStoreRecovery.RecoveredState recovered =
          new LsmStoreRecovery(disk, options, memory).open(nanoClock);
      var engine = new LsmEngine(disk, options, lock, background, nanoClock, memory, recovered);
      done = true;
      return engine;
    } catch (OutOfMemoryError e) {
      throw new IOException(
          "not enough native memory to replay the log (-XX:MaxDirectMemorySize): " + e.getMessage(),
          e);
    } finally {
      if (!done) {
        lock.close();
      }
    }
  }

  // ---- the log thread

  /** Writes and completes a group of commits. Never throws: errors fail the commits' futures. */
  void write(List<PendingCommit> group) {
    commits.write(group);
  }

  /** Whether a group has to wait for background work. */
  boolean mustStall() {
    return commits.mustStall();
  }

  /** Returns the write rate limit that lets background work keep up without a stall. */
  long bytesPerSecond() {
    return commits.bytesPerSecond();
  }

  /** Whether a group needs only a write, a sync and an insertion. */
  boolean canWriteInline(List<PendingCommit> group) {
    return commits.canWriteInline(group);
  }

  /** Returns the time until the next interval sync: 0 if overdue, -1 if none is pending. */
  long nanosToSync() {
    return commits.nanosToSync();
  }

  /** Whether the log thread has something to do though nothing is queued. */
  boolean hasMaintenanceWork() {
    return commits.hasMaintenanceWork();
  }

  /** Whether {@link #reclaimSpace} must run again. */
  boolean isReclaimRequested() {
    return commits.isReclaimRequested();
  }

  /** Syncs the log if the sync interval has expired. */
  void syncIfDue() {
    commits.syncIfDue();
  }

  /**
   * Triggers an early flush if the disk is nearly full, so that tombstones can free space.
   *
   * @return whether to call again after a delay
   */
  boolean reclaimSpace() {
    return commits.reclaimSpace();
  }

  /** Freezes the memtable, if there is anything in it. */
  void rotate() throws IOException {
    try {
      commits.rotate();
    } catch (IOException e) {
      core.fail(e); // a retried fsync would succeed without making the data durable
      throw e;
    }
  }

  // ---- background work

  /** Preallocates the next log segment and the reserve file. */
  StepResult prepare() throws IOException {
    if (core.failed()) {
      return StepResult.IDLE;
    }
    try {
      pool.prepare();
      core.space().reserve();
      return StepResult.IDLE;
    } catch (NoSpaceException e) {
      return StepResult.NO_SPACE;
    }
  }

  /** Writes the oldest frozen memtable to level 0. */
  StepResult flush() throws IOException {
    return flush(view());
  }

  /** Like {@link #flush()}, but based on a view that the log thread may have replaced since. */
  StepResult flush(StoreReadView seen) throws IOException {
    return flusher.flush(seen);
  }

  StoreReadView view() {
    return core.views().current();
  }

  /** Runs the most urgent non-conflicting compaction and deletes obsolete tables. Thread-safe. */
  StepResult compact() throws IOException {
    return compactor.compact();
  }

  /** For tests, which run several compactions on one thread. */
  Compactor compactor() {
    return compactor;
  }

  // ---- readers

  Index index(String name) {
    return indexRegistry.index(name);
  }

  List<Index> indices() {
    return indexRegistry.all();
  }

  boolean has(Index index) {
    return indexRegistry.has(index);
  }

  Optional<byte[]> get(Index index, byte[] key, long pinned) {
    return storeReadPath.get(index, key, pinned);
  }

  <T> @Nullable T read(Index index, byte[] key, long pinned, ValueReader<T> reader) {
    return storeReadPath.read(index, key, pinned, reader);
  }

  Optional<Versioned> getVersioned(Index index, byte[] key, long pinned) {
    return storeReadPath.getVersioned(index, key, pinned);
  }

  /** Reads a batch's precondition keys. Call before enqueuing the batch. */
  PreconditionReadSet observe(WriteBatch batch) {
    return storeReadPath.observe(batch);
  }

  Cursor cursor(Index index, KeyRange range, long pinned, boolean descending) {
    return storeReadPath.cursor(index, range, pinned, descending);
  }

  Snapshot snapshot() {
    return storeReadPath.snapshot();
  }

  /** Copies the tables, and returns the sequence number of the last batch in the copy. */
  long checkpoint(Disk target, Optional<Disk> earlier) throws IOException {
    return new LsmCheckpointWriter(core).copy(target, earlier);
  }

  /** See {@link Store#nextTable}. */
  OptionalLong nextTable(Collection<Index> of, long below) {
    core.checkOpen();
    return nextTable(core.views().current(), of, below).stream()
        .mapToLong(SstableMetadata::number)
        .findAny();
  }

  private static Optional<SstableMetadata> nextTable(
      StoreReadView view, Collection<Index> of, long below) {
    return view.version().all().stream()
        .filter(t -> t.number() < below && of.stream().anyMatch(i -> i.id() == t.index()))
        .max(Comparator.comparingLong(SstableMetadata::number));
  }

  /** See {@link Store#verifyTable}. */
  OptionalLong verifyTable(Collection<Index> of, long below) throws IOException {
    core.checkOpen();
    StoreReadView view = core.views().acquire();
    try {
      Optional<SstableMetadata> next = nextTable(view, of, below);
      if (next.isEmpty()) {
        return OptionalLong.empty();
      }
      CheckpointRestorer.verify(core.disk(), next.get());
      return OptionalLong.of(next.get().number());
    } finally {
      core.views().release(view);
    }
  }

  /** Returns the sequence number of the newest visible batch. */
  long lastSequence() {
    return core.visibleSequence();
  }

  /**
   * Whether all batches up to {@code sequence} are in tables. Batches in the active memtable get
   * there only after {@link #rotate}.
   */
  boolean isFlushed(long sequence) {
    return core.views().current().version().flushedSequence() >= sequence;
  }

  /**
   * Freezes the memtable if it holds a batch up to {@code sequence} and the flush queue is not
   * full.
   */
  void rotateUpTo(long sequence) {
    commits.rotateUpTo(sequence);
  }

  /** Whether background work is blocked by a full disk. */
  boolean blockedBySpace() {
    return core.blockedBySpace();
  }

  /** Tails the log, starting at sequence number {@code from}. */
  LogTail tail(long from, boolean durable, Runnable more) {
    core.checkOpen();
    if (from < 1 || from > core.visibleSequence() + 1) {
      throw new IllegalArgumentException(
          "cannot tail the log from batch "
              + from
              + ", the next one is "
              + (core.visibleSequence() + 1));
    }
    return new LogTail(
        new WalTailReader(core.disk(), log, from),
        indexRegistry,
        () -> {
          core.checkOpen();
          return durable ? Math.min(wal.durable(), core.visibleSequence()) : core.visibleSequence();
        },
        more,
        core.tails());
  }

  boolean hasFreeSpace() {
    return core.hasFreeSpace();
  }

  boolean hasReserve() {
    return core.hasReserve();
  }

  /** For tests of a full disk. */
  LsmDiskReserveGuard space() {
    return core.space();
  }

  Optional<IOException> failure() {
    return Optional.ofNullable(core.failure());
  }

  /** Completes with the fatal write error, on the thread that encountered it. */
  CompletionStage<IOException> whenFailed() {
    return core.whenFailed();
  }

  /** Returns the data losses recorded by repairs. */
  Losses losses() {
    return core.losses();
  }

  StoreStats stats(long queuedBytes) {
    StoreReadView view = core.views().current();
    List<StoreStats.LevelStats> levels = levels(view.version());
    int tableCount = 0;
    long tableBytes = 0;
    for (StoreStats.LevelStats level : levels) {
      tableCount += level.tables();
      tableBytes += level.bytes();
    }
    return core.counters()
        .stats(
            core.visibleSequence(),
            queuedBytes,
            core.memoryBytes(),
            view.frozen().size(),
            view.version().maxLevel0(),
            tableCount,
            tableBytes,
            blocks.bytes(),
            core.space().freeBytes(),
            core.pendingCompactionBytes(),
            core.snapshots().size(),
            core.snapshots().oldest(core.visibleSequence()),
            core.snapshots().oldestNanos(),
            levels,
            blocks.hits(),
            blocks.misses(),
            pool.newestTaken() - view.version().walFrom() + 1);
  }

  /** Records the duration of a write stall. */
  void stalled(long nanos) {
    core.counters().stalled(nanos);
  }

  private static List<StoreStats.LevelStats> levels(LsmTreeVersion version) {
    int[] tables = new int[LsmTreeVersion.LEVELS];
    long[] bytes = new long[LsmTreeVersion.LEVELS];
    for (int index = 0; index < version.indexCount(); index++) {
      for (int level = 0; level < LsmTreeVersion.LEVELS; level++) {
        for (SstableMetadata table : version.level(index, level)) {
          tables[level]++;
          bytes[level] += table.bytes();
        }
      }
    }
    return IntStream.range(0, LsmTreeVersion.LEVELS)
        .filter(level -> tables[level] > 0)
        .mapToObj(level -> new StoreStats.LevelStats(level, tables[level], bytes[level]))
        .toList();
  }

  /** Makes the store read-only after a write error. Only the first error is kept. */
  void fail(IOException e) {
    core.fail(e);
  }

  /** Syncs and seals the log and releases all resources. Stop the threads first. */
  @Override
  public void close() throws IOException {
    core.close();
    try (lock;
        pool;
        wal;
        manifestUpdater) {
      if (!core.failed()) {
        compactor.deleteObsolete();
      }
      core.tables().close();
      core.views().close(blocks::close);
      if (!core.failed()) {
        wal.seal(core.options().epoch());
        pool.giveBack();
        recordLogEnd();
      }
    }
  }

  private void recordLogEnd() throws IOException {
    try {
      if (WalCleanCloseMarker.read(core.disk()) < wal.durable()) {
        WalCleanCloseMarker.write(core.disk(), wal.durable());
      }
    } catch (NoSpaceException e) {
      LOG.info("not enough disk space to record the end of the log; keeping the previous record");
    }
  }

  /** Aborts running merges, so that the background threads can stop. */
  void stopMerging() {
    core.close();
  }

  boolean setCacheOnly(boolean isOn) {
    return core.tables().setCacheOnly(isOn);
  }

  long tableBytes(Index index, KeyRange range) {
    return core.views().current().version().levels(index.id()).stream()
        .flatMap(List::stream)
        .filter(table -> range.contains(table.smallest()) && range.contains(table.largest()))
        .mapToLong(SstableMetadata::bytes)
        .sum();
  }
}
