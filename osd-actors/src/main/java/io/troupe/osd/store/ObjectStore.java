package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.time.Deadline;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.tool.Loss;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The object store of one OSD or replica set. {@link #open} gives access to a file's data. The
 * store serves as soon as it is open, and counts its live blocks in the background. Thread-safe.
 */
public final class ObjectStore implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStore.class);

  /** How long writes to a deleted file are refused. A suspended machine may still have it open. */
  static final Duration TOMBSTONE_RETENTION = Duration.ofDays(3);

  private static final int MAX_LOSSES_REMEMBERED = 65_536;

  /** An OSD serves dozens of stores, so an idle one keeps no thread. */
  private static final int IDLE_THREAD_SECONDS = 3;

  private final OsdId osd;
  private final Sizes sizes;
  private final SegmentDisk disk;
  private final InstantSource clock;
  private final DiskFaultReporter faults;
  private final ObjectStoreIdentityVerifier objectStoreIdentity;
  private final ObjectIndexLossHistory indexLossHistory;
  private final ObjectIndex index;
  private final StoreSnapshotSets snapshotSets;
  private final OsdDiskReserveGuard space;
  private final SegmentBlockAllocator segmentAllocator;
  private final ObjectStoreGroupCommitter groupCommitter;
  private final BlockMapCache blockMaps;
  private final InlineDataPolicy.Budget inlineBudget;
  private volatile BooleanSupplier mayExtendVersions = () -> false;
  private final UnsyncedDataLossTracker fileIncarnationTracker =
      new UnsyncedDataLossTracker(MAX_LOSSES_REMEMBERED);
  private final AnnouncedTruncates announcedTruncates;
  private final WriteSequenceNumberGenerator writeSequencer;
  private final Optional<LiveBlockCounter> liveBlockCounter;
  private final SegmentIndexUpdater segmentIndexUpdater;
  private final FileTombstoneSweeper tombstoneSweeper;
  private final LongAdder activityCount = new LongAdder();
  private final BlockAllocationTracker blockAllocationTracker;
  private final ReplicaRepairContext copy;
  private final Executor background;
  private final List<ExecutorService> threads = new ArrayList<>();

  private final InlineOrMigratingDataDetector inlineDetector;
  private final DrainRemainingFileCounter files;
  private final ObjectStoreOpenFiles openFileTracker = new ObjectStoreOpenFiles();
  private volatile Set<SnapshotSafetyRule> snapshotRules = EnumSet.allOf(SnapshotSafetyRule.class);

  /**
   * Opens the store on any disk and records.
   *
   * @param found losses that a repair has reported
   * @param syncing a serial executor for syncs
   * @param background a serial executor for background work
   * @throws IOException if the disk fails, or disk and records do not belong together
   */
  ObjectStore(
      OsdId osd,
      ObjectIndexRecordStore indexRecordStore,
      List<ObjectStoreIdentityVerifier.LostKeyRange> found,
      SegmentDisk disk,
      Sizes sizes,
      InstantSource clock,
      Executor syncing,
      Executor background)
      throws IOException {
    this(osd, indexRecordStore, found, disk, sizes, clock, syncing, syncing, background);
  }

  private ObjectStore(
      OsdId osd,
      ObjectIndexRecordStore indexRecordStore,
      List<ObjectStoreIdentityVerifier.LostKeyRange> found,
      SegmentDisk disk,
      Sizes sizes,
      InstantSource clock,
      Executor syncing,
      Executor deleting,
      Executor background)
      throws IOException {
    this.osd = osd;
    this.sizes = sizes;
    this.disk = disk;
    this.clock = clock;
    this.background = background;
    this.faults = new DiskFaultReporter(disk.name(), this::now);
    List<Integer> existing = disk.list();
    this.objectStoreIdentity =
        ObjectStoreIdentityVerifier.establish(indexRecordStore, disk, existing, found);
    this.announcedTruncates = new AnnouncedTruncates(clock, objectStoreIdentity.isFirstStart());
    this.indexLossHistory = objectStoreIdentity.losses();
    this.index = new ObjectIndex(indexRecordStore, indexLossHistory, faults);
    this.snapshotSets = new StoreSnapshotSets(index, indexLossHistory);
    ReferencedBlockIndex blocks = new ReferencedBlockIndex(indexRecordStore);
    Optional<ReplicaHealingCheckpoint> inherited =
        objectStoreIdentity.needsFileScan() ? Optional.empty() : blocks.checkpoint();
    boolean hasOwnCounts =
        !disk.isReplicated()
            && !objectStoreIdentity.needsFileScan()
            && blocks.segments().isComplete();
    SegmentIndexWriter segmentIndex =
        new SegmentIndexWriter(blocks.segments(), objectStoreIdentity.nextSegment());
    this.space =
        new OsdDiskReserveGuard(disk, sizes.maxReserveBytes(), OsdDiskReserveGuard.Purpose.CLIENT);
    this.segmentAllocator =
        new SegmentBlockAllocator(
            disk,
            existing,
            () -> allocations().settled(),
            objectStoreIdentity,
            sizes,
            space,
            background);
    this.groupCommitter =
        new ObjectStoreGroupCommitter(
            segmentAllocator, index, segmentIndex, faults, syncing, deleting);
    this.blockMaps = new BlockMapCache(sizes.blockMapCacheBytes());
    this.inlineBudget = new InlineDataPolicy.Budget(sizes.inlineBlocks());
    OptionalLong stopped;
    try {
      this.writeSequencer = WriteSequenceNumberGenerator.begin(disk, clock);
      // last, so that a failed start keeps the marker for the next one
      stopped = new CleanShutdownMarker(disk).take();
    } catch (IOException | RuntimeException e) {
      segmentAllocator.close();
      throw e;
    }
    if (!objectStoreIdentity.hasNewLoss()) {
      stopped.ifPresent(fileIncarnationTracker::resume);
    }
    if (!indexLossHistory.isEmpty()) {
      LOG.error(
          "osd={} objects={} event=index-incomplete kept-bytes={} cause=\"{}\" effect=\"older"
              + " files missing from the index return EIO; the old segments are kept\"",
          osd,
          disk.name(),
          segmentAllocator.bytesBelow(indexLossHistory.firstReclaimableSegment()),
          indexLossHistory.all().getLast().loss().cause());
    }
    // The members of a set delete the dead segments of earlier masters themselves.
    this.liveBlockCounter =
        inherited.isPresent() || hasOwnCounts
            ? Optional.empty()
            : Optional.of(
                new LiveBlockCounter(
                    index,
                    segmentAllocator,
                    objectStoreIdentity,
                    indexLossHistory.firstReclaimableSegment(),
                    background));
    this.inlineDetector = new InlineOrMigratingDataDetector(index, segmentAllocator);
    this.tombstoneSweeper = new FileTombstoneSweeper(this, background);
    this.blockAllocationTracker =
        new BlockAllocationTracker(
            segmentAllocator, blocks, inherited.map(ReplicaHealingCheckpoint::bytes).orElse(0L));
    this.copy =
        disk.memberCopy()
            .orElse(
                new ReplicaRepairContext(
                    osd,
                    indexRecordStore,
                    disk,
                    space,
                    sizes.objectsPerStep(),
                    blockAllocationTracker::bytes,
                    faults));
    liveBlockCounter.ifPresent(background::execute);
    this.files = new DrainRemainingFileCounter(index, background);
    this.segmentIndexUpdater =
        new SegmentIndexUpdater(this, indexRecordStore, segmentIndex, clock, background);
    if (hasOwnCounts) {
      segmentIndexUpdater.poll();
    }
  }

  /**
   * The store's disk and memory limits.
   *
   * @param segmentBytes size of a segment file, a multiple of 4 KiB
   * @param maxReserveBytes free space that data may not use; at most a sixth of the disk. It must
   *     exceed the LSM store's own reserve on the same disk
   * @param blockMapCacheBytes cache size for clean block maps, which take up to 4 KiB each
   * @param preallocatedBlocks 4 KiB blocks to zero-fill at a time for small writes; 0 disables this
   * @param inlineBlocks limit of unsynced inline blocks in memory; with 0 all writes go to segments
   * @param objectsPerStep objects per step of background work, chosen to take a few milliseconds
   *     and less than 1 MiB
   */
  public record Sizes(
      long segmentBytes,
      long maxReserveBytes,
      long blockMapCacheBytes,
      int preallocatedBlocks,
      int inlineBlocks,
      int objectsPerStep) {
    /**
     * Creates limits with a small preallocation and up to 16 MiB of inline blocks. Syncing a write
     * that extends a file also commits the file system's journal, and takes twice as long (200
     * against 100 µs, ext4, 2026-11).
     */
    public Sizes(long segmentBytes, long maxReserveBytes, long blockMapCacheBytes) {
      this(segmentBytes, maxReserveBytes, blockMapCacheBytes, 256, 4096, 256);
    }
  }

  /** Whether the LSM store has any object or file record. */
  public static boolean hasEntriesIn(Store index) {
    return !ObjectIndex.isEmpty(ObjectIndexRecordStore.of(index));
  }

  /**
   * Opens the store in a directory.
   *
   * @param index the node's LSM store, which the caller still owns
   * @throws IOException if the directory is unusable or does not match the index
   */
  public static ObjectStore open(Path directory, Store index, OsdId osd, Sizes sizes)
      throws IOException {
    return open(directory, index, ObjectIndexRecordStore.of(index), osd, sizes);
  }

  /**
   * As {@link #open(Path, Store, OsdId, Sizes)}, with another way to commit.
   *
   * @param indexRecordStore reads from the given LSM store, and commits to it
   */
  public static ObjectStore open(
      Path directory, Store index, ObjectIndexRecordStore indexRecordStore, OsdId osd, Sizes sizes)
      throws IOException {
    SegmentIndex.resetDamaged(index);
    List<Loss> discarded = index.losses("osd.");
    SegmentDisk disk = DirectorySegmentDisk.in(directory);
    if (!discarded.isEmpty()) {
      FileTombstoneSweeper.resetSchedule(disk);
    }
    ObjectStore store =
        open(osd, indexRecordStore, RepairLossAnalyzer.affectedRanges(discarded), disk, sizes);
    index.resolveLosses("osd.", discarded); // the object store has now recorded them
    return store;
  }

  /**
   * Opens a replica set's store on its master.
   *
   * @param indexRecordStore the replicated records
   * @param disk writes to all members
   * @throws IOException if the disk fails, or the records cannot be used
   */
  public static ObjectStore open(
      OsdId osd, ObjectIndexRecordStore indexRecordStore, SegmentDisk disk, Sizes sizes)
      throws IOException {
    return open(osd, indexRecordStore, List.of(), disk, sizes);
  }

  private static ObjectStore open(
      OsdId osd,
      ObjectIndexRecordStore indexRecordStore,
      List<ObjectStoreIdentityVerifier.LostKeyRange> found,
      SegmentDisk disk,
      Sizes sizes)
      throws IOException {
    ExecutorService syncing = thread("osd-sync");
    ExecutorService deleting = thread("osd-delete");
    ExecutorService background = thread("osd-background");
    try {
      ObjectStore store =
          new ObjectStore(
              osd,
              indexRecordStore,
              found,
              disk,
              sizes,
              Clock.systemUTC(),
              syncing,
              deleting,
              background);
      store.threads.add(syncing);
      store.threads.add(deleting);
      store.threads.add(background);
      return store;
    } catch (IOException | RuntimeException e) {
      syncing.shutdown();
      deleting.shutdown();
      background.shutdown();
      throw e;
    }
  }

  private static ExecutorService thread(String name) {
    ThreadPoolExecutor serial =
        new ThreadPoolExecutor(
            1,
            1,
            IDLE_THREAD_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().name(name).daemon().factory());
    serial.allowCoreThreadTimeOut(true);
    return serial;
  }

  ReplicaRepairContext copy() {
    return copy;
  }

  SegmentDisk disk() {
    return disk;
  }

  /** Records a read or write. */
  void recordActivity() {
    activityCount.increment();
  }

  long activityCount() {
    return activityCount.sum();
  }

  /** Whether other OSDs have copies of the segments. */
  boolean isReplicated() {
    return disk.isReplicated();
  }

  /**
   * Whether this node should hold all blocks. Until then, missing ones may be on other replicas.
   */
  boolean isComplete() {
    return disk.isComplete();
  }

  /** Counts repaired copies of blocks. */
  void repaired(int copies) {
    copy.repaired().add(copies);
  }

  long repaired() {
    return copy.repaired().sum();
  }

  public BlockAllocationTracker allocations() {
    return blockAllocationTracker;
  }

  /**
   * Opens a file for its single writer, which must {@linkplain FileDataHandle#release release} it.
   * First waits for a previous owner's commit in flight, which would make the loaded state stale.
   *
   * @throws ObjectStoreException EIO if the index cannot be read
   */
  public FileDataHandle open(FileId file) throws ObjectStoreException {
    openFileTracker.acquire(file);
    return opened(file);
  }

  /**
   * Opens a file that the caller has {@linkplain #reserve reserved}. The handle takes the
   * reservation over.
   *
   * @param recovered the file's records, read after the reservation
   * @param persist receives each commit that the handle prepares
   */
  public FileDataHandle open(
      FileId file, ReplicaRecords recovered, Consumer<ReplicaCommit> persist) {
    return new FileDataHandle(this, file, recovered, persist);
  }

  /** Keeps batches and previous owners from changing a file's records. May wait for the disk. */
  public void reserve(FileId file) throws ObjectStoreException {
    openFileTracker.acquire(file);
    try {
      prepare(file);
    } catch (ObjectStoreException | RuntimeException e) {
      cancelReservation(file);
      throw e;
    }
  }

  /** Releases a file that was reserved but not opened. */
  public void cancelReservation(FileId file) {
    left(file, false);
  }

  /** Reads a file's committed records. */
  public ReplicaRecords recordsOf(FileId file) throws ObjectStoreException {
    return new ReplicaRecords(index.file(file), index.commitRecord(file));
  }

  /** Opens a file that is not in use, and keeps others out until it is released. */
  Optional<FileDataHandle> openExclusively(FileId file) throws ObjectStoreException {
    return !groupCommitter.isCommitting(file) && openFileTracker.tryAcquireExclusive(file)
        ? Optional.of(opened(file))
        : Optional.empty();
  }

  private void prepare(FileId file) throws ObjectStoreException {
    groupCommitter.awaitCommitOf(file);
    blockMaps.drop(file); // the last owner may not have seen the outcome of its commit
    objectStoreIdentity.beforeOpen(file);
    snapshotSets.load(file);
  }

  private FileDataHandle opened(FileId file) throws ObjectStoreException {
    try {
      prepare(file);
      return open(file, recordsOf(file), ReplicaCommit::submit);
    } catch (ObjectStoreException | RuntimeException e) {
      left(file, false);
      throw e;
    }
  }

  /** Deletes the files that are not in use, and returns those that are gone completely. */
  CompletionStage<List<FileId>> delete(List<FileId> unused) {
    return groupCommitter.asOneDeletion(
        () -> new BulkFileCommitter(this).commitAll(unused, (file, objects) -> objects.delete()));
  }

  /**
   * Records that an owner has released a file.
   *
   * @param hasPendingWork the file must be opened again to finish a purge or migration
   */
  void left(FileId file, boolean hasPendingWork) {
    openFileTracker.release(file);
    if (hasPendingWork) {
      tombstoneSweeper.addPending(file);
    }
  }

  /** Refuses further opens, and returns the files that their owners must now release. */
  public List<FileId> stopOpening() {
    return openFileTracker.stopOpening();
  }

  /**
   * Blocks opens of a file until the future completes or {@link
   * ObjectStoreGroupCommitter#unlockFile} is called.
   *
   * @return false if the file is open or has a commit in flight
   */
  boolean tryLockFile(FileId file, CompletableFuture<Void> until) {
    return openFileTracker.runIfNotOpen(file, () -> groupCommitter.tryLockFile(file, until));
  }

  /**
   * Returns some files whose pending purge or migration resumes when they are opened. Call it
   * periodically, because it also triggers housekeeping.
   */
  public List<FileId> filesWithPendingWork() {
    try {
      background.execute(this::trimInodeMarks);
      background.execute(inlineDetector::refresh);
      background.execute(segmentAllocator::reclaimPending);
      segmentIndexUpdater.poll();
    } catch (RejectedExecutionException e) {
      return List.of(); // the store is closing
    }
    return tombstoneSweeper.take();
  }

  private void trimInodeMarks() {
    try {
      objectStoreIdentity.trimMarks();
    } catch (IOException | StoreException e) {
      LOG.warn("osd={} event=files-not-noted cause=\"{}\"", osd, e.getMessage());
    }
  }

  /** Seconds since 1970. */
  long now() {
    return clock.instant().getEpochSecond();
  }

  int objectsPerStep() {
    return sizes.objectsPerStep();
  }

  public OsdId osd() {
    return osd;
  }

  SegmentBlockAllocator segments() {
    return segmentAllocator;
  }

  ObjectStoreGroupCommitter groupCommitter() {
    return groupCommitter;
  }

  ObjectIndex index() {
    return index;
  }

  StoreSnapshotSets snapshotSets() {
    return snapshotSets;
  }

  Executor background() {
    return new CallerRunsFallbackExecutor(background);
  }

  boolean follows(SnapshotSafetyRule rule) {
    return snapshotRules.contains(rule);
  }

  /** Lets a test disable rules. */
  void followOnly(Set<SnapshotSafetyRule> rules) {
    snapshotRules = rules;
  }

  DiskFaultReporter faults() {
    return faults;
  }

  ObjectIndexLossHistory losses() {
    return indexLossHistory;
  }

  /** Limits the cache and the inline blocks to a part of their {@link Sizes}. */
  public void divideMemoryBy(int divisor) {
    blockMaps.resize(sizes.blockMapCacheBytes() / divisor);
    inlineBudget.resize(sizes.inlineBlocks() / divisor);
  }

  BlockMapCache blockMaps() {
    return blockMaps;
  }

  InlineDataPolicy.Budget inlineBudget() {
    return inlineBudget;
  }

  ObjectStoreOpenFiles openFiles() {
    return openFileTracker;
  }

  FileTombstoneSweeper tombstoneSweeper() {
    return tombstoneSweeper;
  }

  OsdDiskReserveGuard space() {
    return space;
  }

  UnsyncedDataLossTracker incarnations() {
    return fileIncarnationTracker;
  }

  AnnouncedTruncates announcedTruncates() {
    return announcedTruncates;
  }

  /**
   * Returns the bytes that file data occupies, at least 1 if there is any, or empty while that is
   * unknown.
   */
  public Optional<Long> contentBytes() {
    long bytes = segmentAllocator.liveBlocks() * BlockMap.BLOCK_BYTES;
    return bytes == 0 && isCounted()
        ? inlineDetector.hasData().map(is -> is ? 1L : 0L)
        : Optional.of(bytes).filter(b -> b > 0);
  }

  /** Whether the live blocks of all segments have been counted. */
  public boolean isCounted() {
    return liveBlockCounter
        .map(LiveBlockCounter::isDone)
        .orElse(isReplicated() || segmentIndexUpdater.hasCounted());
  }

  /** Takes the live blocks by segment, unless this start has counted them exactly. */
  void onRecounted(Map<Integer, Integer> live) throws IOException {
    if (liveBlockCounter.isEmpty()) {
      segmentAllocator.estimated(live, indexLossHistory.firstReclaimableSegment());
    }
  }

  /**
   * Lets the store build its {@link SegmentIndex}. A store that has one maintains it in any case.
   *
   * @param isFormatKnown whether all nodes that may open this store maintain that index
   */
  public void indexSegmentsWhen(BooleanSupplier isFormatKnown) {
    segmentIndexUpdater.enableWhen(isFormatKnown);
  }

  /** Returns the number of files with data, or empty until {@link #countFiles} has finished. */
  public Optional<Long> files() {
    return files.last();
  }

  /**
   * Counts the files in the background. Call it periodically.
   *
   * @param wanted false discards the last count instead
   */
  public void countFiles(boolean wanted) {
    if (!wanted) {
      files.forget();
      return;
    }
    try {
      files.begin();
    } catch (RejectedExecutionException e) {
      files.forget(); // the store is closing
    }
  }

  /** Whether the index has ever lost records or been replaced. */
  public boolean hasIndexLoss() {
    return !indexLossHistory.isEmpty();
  }

  /**
   * Lets syncs of up to 64 KiB go wholly through the log; see {@link InlineDataPolicy}.
   *
   * @param isFormatKnown whether all nodes that may open this store can read staged objects
   */
  public void stageSyncsWhen(BooleanSupplier isFormatKnown) {
    inlineBudget.limitBy(
        () ->
            isFormatKnown.getAsBoolean()
                ? InlineDataPolicy.Limits.WITH_STAGING
                : InlineDataPolicy.Limits.WITHOUT_STAGING);
  }

  /**
   * Lets preserved versions have a record per inline block, and lets retained files record their
   * last snapshot. Until then, a full disk refuses a truncate that preserves many inline blocks.
   *
   * @param isFormatKnown whether all nodes that may open this store can read these records
   */
  public void extendVersionsWhen(BooleanSupplier isFormatKnown) {
    mayExtendVersions = isFormatKnown;
  }

  boolean mayExtendVersions() {
    return mayExtendVersions.getAsBoolean();
  }

  /** Returns the source of write sequence numbers. */
  public WriteSequenceNumberGenerator sequencer() {
    return writeSequencer;
  }

  public long capacityBytes() throws IOException {
    return space.capacityBytes();
  }

  public long freeBytes() throws IOException {
    return space.freeBytes();
  }

  /**
   * Closes the store after waiting for the owners to release their files, and for the disk. If that
   * ends in time and nothing was lost, the next start keeps the incarnation.
   *
   * @return whether the shutdown was clean
   */
  public boolean close(Duration limit) throws IOException {
    return close(limit, () -> {});
  }

  /**
   * As {@link #close(Duration)}.
   *
   * @param onTimeout runs after a timeout, before the segments are closed
   */
  public boolean close(Duration limit, Runnable onTimeout) throws IOException {
    return close(limit, limit, onTimeout);
  }

  private boolean close(Duration forOwners, Duration limit, Runnable onTimeout) throws IOException {
    Deadline deadline = Deadline.after(limit);
    boolean ended = false;
    segmentIndexUpdater.stop();
    try {
      ended = openFileTracker.await(forOwners);
      ended &= groupCommitter.close(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
      if (!threads.isEmpty() && liveBlockCounter.isPresent()) {
        liveBlockCounter.get().stop().get(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
      }
      for (ExecutorService t : threads) {
        t.shutdown();
        ended &= t.awaitTermination(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      ended = false;
    } catch (TimeoutException | ExecutionException e) {
      ended = false;
    }
    OptionalLong intactIncarnation = fileIncarnationTracker.commonIncarnation();
    try {
      if (!ended) {
        LOG.warn("osd={} event=close-timeout", osd);
        onTimeout.run();
      } else if (intactIncarnation.isPresent()) {
        new CleanShutdownMarker(disk).write(intactIncarnation.getAsLong());
      }
      if (ended) {
        persistInodeMarks();
      }
    } finally {
      segmentAllocator.close();
    }
    return ended && intactIncarnation.isPresent();
  }

  /**
   * If this fails on a full disk, the next start merely assumes that some more files were written.
   */
  private void persistInodeMarks() {
    try {
      objectStoreIdentity.onShutdown();
    } catch (IOException | StoreException e) {
      LOG.warn("osd={} event=files-not-noted cause=\"{}\"", osd, e.getMessage());
    }
  }

  /** As {@link #close(Duration)}, but waits for the disk only. */
  @Override
  public void close() throws IOException {
    boolean ignored = close(Duration.ZERO, Duration.ofSeconds(30), () -> {});
  }
}
