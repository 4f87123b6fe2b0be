package io.troupe.lsm;

import io.troupe.lsm.compaction.CompactionPicker;
import io.troupe.lsm.disk.Disk;
import io.troupe.lsm.memory.LsmNativeMemoryBudget;
import io.troupe.lsm.memtable.Memtable;
import io.troupe.lsm.table.OpenSstableCache;
import io.troupe.lsm.tool.Losses;
import io.troupe.lsm.version.LsmTreeVersion;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The state shared by the engine's components. Thread-safe. */
final class LsmEngineContext {

  private static final Logger LOG = LoggerFactory.getLogger(Store.class);

  private final Disk disk;
  private final StoreOptions options;
  private final FlushCompactionTriggers background;
  private final LongSupplier nanoClock;
  private final LsmDiskReserveGuard space;
  private final ReadViewRegistry readViewRegistry;
  private final OpenSstableCache tables;
  private final Losses losses;
  private final LsmNativeMemoryBudget memory;
  private final CompactionPicker picker;
  private final PinnedSnapshotRegistry snapshots;
  private final StoreStatsCollector storeStatsCollector = new StoreStatsCollector();
  private final WalTailSubscriberRegistry logTailRegistry = new WalTailSubscriberRegistry();
  private volatile CompactionDebt compactionDebt = new CompactionDebt(LsmTreeVersion.empty(), 0);
  private volatile long visibleSequence;
  private volatile boolean blockedBySpace;
  private volatile boolean closed;
  private final CompletableFuture<IOException> failure = new CompletableFuture<>();

  /** The cached estimate of a version's pending compaction bytes. */
  private record CompactionDebt(LsmTreeVersion version, long bytes) {}

  LsmEngineContext(
      Disk disk,
      StoreOptions options,
      FlushCompactionTriggers background,
      LongSupplier nanoClock,
      LsmDiskReserveGuard space,
      ReadViewRegistry readViewRegistry,
      OpenSstableCache tables,
      Losses losses,
      LsmNativeMemoryBudget memory,
      long visibleSequence) {
    this.disk = disk;
    this.options = options;
    this.background = background;
    this.nanoClock = nanoClock;
    this.snapshots = new PinnedSnapshotRegistry(nanoClock);
    this.space = space;
    this.readViewRegistry = readViewRegistry;
    this.tables = tables;
    this.losses = losses;
    this.memory = memory;
    this.picker = new CompactionPicker(options.memtableBytes(), options.tableBytes());
    this.visibleSequence = visibleSequence;
  }

  Disk disk() {
    return disk;
  }

  StoreOptions options() {
    return options;
  }

  FlushCompactionTriggers background() {
    return background;
  }

  LongSupplier nanoClock() {
    return nanoClock;
  }

  LsmDiskReserveGuard space() {
    return space;
  }

  ReadViewRegistry views() {
    return readViewRegistry;
  }

  OpenSstableCache tables() {
    return tables;
  }

  /** Returns the native memory budget, which excludes the block cache. */
  LsmNativeMemoryBudget memory() {
    return memory;
  }

  /** Returns the data losses recorded by repairs. */
  Losses losses() {
    return losses;
  }

  CompactionPicker picker() {
    return picker;
  }

  /**
   * Estimates the bytes to compact until every level meets its target. The estimate throttles
   * writes and speeds up compaction. Cached per version.
   */
  long pendingCompactionBytes() {
    LsmTreeVersion version = readViewRegistry.current().version();
    CompactionDebt known = compactionDebt;
    if (known.version() != version) {
      known = new CompactionDebt(version, picker.pendingBytes(version));
      compactionDebt = known;
    }
    return known.bytes();
  }

  PinnedSnapshotRegistry snapshots() {
    return snapshots;
  }

  WalTailSubscriberRegistry tails() {
    return logTailRegistry;
  }

  StoreStatsCollector counters() {
    return storeStatsCollector;
  }

  /** The newest sequence number that readers see. */
  long visibleSequence() {
    return visibleSequence;
  }

  /** Makes the commits up to {@code sequence} visible. Called by the log writer. */
  void publish(long sequence) {
    visibleSequence = sequence;
  }

  /** Whether background work found the disk full and has made no progress since. */
  boolean blockedBySpace() {
    return blockedBySpace;
  }

  void blockedBySpace(boolean blocked) {
    blockedBySpace = blocked;
  }

  boolean hasFreeSpace() {
    return space.hasFreeSpace(memoryBytes());
  }

  boolean hasReserve() {
    return space.hasReserve(memoryBytes());
  }

  /** Bytes in memtables, which still have to be written. */
  long memoryBytes() {
    StoreReadView view = readViewRegistry.current();
    long bytes = view.active().bytes();
    for (Memtable frozen : view.frozen()) {
      bytes += frozen.bytes();
    }
    return bytes;
  }

  boolean failed() {
    return failure.isDone();
  }

  @Nullable IOException failure() {
    return failure.getNow(null);
  }

  /** Completes with the fatal write error, if one occurs. */
  CompletionStage<IOException> whenFailed() {
    return failure.minimalCompletionStage();
  }

  /** Makes the store read-only after a write error. Only the first error is kept. */
  void fail(IOException e) {
    if (failure.complete(e)) {
      LOG.error("store failed, writes are refused until it is opened again: {}", e.toString());
    }
  }

  /** Rejects further reads and aborts running merges. */
  void close() {
    closed = true;
  }

  boolean isClosed() {
    return closed;
  }

  void checkOpen() {
    if (closed) {
      throw new StoreException(StoreException.Kind.CLOSED, "the store is closed");
    }
  }
}
