package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.actors.id.OsdId;
import io.troupe.lsm.Store;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.tool.Loss;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The object store of one OSD or replica set. {@link #open} gives access to a file's data. The
 * store serves as soon as it is open, and counts its live blocks in the background. Thread-safe.
 */
public final class ObjectStore implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStore.class);

  /** How long writes to a deleted file are refused. A suspended machine may still have it open. */
  static final Duration DELETION_KNOWN = Duration.ofDays(3);

  private static final int MAX_LOSSES_REMEMBERED = 65_536;

  private final OsdId osd;
  private final Sizes sizes;
  private final BlockDisk disk;
  private final InstantSource clock;
  private final DiskFaults faults;
  private final Lineage lineage;
  private final Losses losses;
  private final ObjectIndex index;
  private final Space space;
  private final Segments segments;
  private final Syncer syncer;
  private final BlockMapCache blockMaps;
  private final Inlining.Budget inlining;
  private final Incarnations incarnations = new Incarnations(MAX_LOSSES_REMEMBERED);
  private final Ranking ranking;
  private final Optional<Counting> counting;
  private final Sweep sweep;
  private final LongAdder uses = new LongAdder();
  private final Allocations allocations;
  private final StoredCopy copy;
  private final Executor background;
  private final List<ExecutorService> threads = new ArrayList<>();

  private final SmallContent small;
  private final FileCount files;
  private final Owners owners = new Owners();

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
      Records records,
      List<Lineage.Lost> found,
      BlockDisk disk,
      Sizes sizes,
      InstantSource clock,
      Executor syncing,
      Executor background)
      throws IOException {
    this(osd, records, found, disk, sizes, clock, syncing, syncing, background);
  }

  private ObjectStore(
      OsdId osd,
      Records records,
      List<Lineage.Lost> found,
      BlockDisk disk,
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
    this.faults = new DiskFaults(disk.name(), this::now);
    this.lineage = Lineage.establish(records, disk, found);
    this.losses = lineage.losses();
    this.index = new ObjectIndex(records, losses, faults);
    BlockIndex blocks = new BlockIndex(records);
    Optional<Checkpoint> inherited = lineage.countsFiles() ? Optional.empty() : blocks.checkpoint();
    this.space = new Space(disk, sizes.maxReserveBytes());
    this.segments = new Segments(disk, lineage, sizes, space, background);
    this.syncer = new Syncer(segments, index, faults, syncing, deleting);
    this.blockMaps = new BlockMapCache(sizes.blockMapCacheBytes());
    this.inlining = new Inlining.Budget(sizes.inlineBlocks());
    OptionalLong stopped;
    try {
      this.ranking = Ranking.begin(disk, clock);
      // last, so that a failed start keeps the marker for the next one
      stopped = new StopMark(disk).take();
    } catch (IOException | RuntimeException e) {
      segments.close();
      throw e;
    }
    if (!lineage.hasJustLost()) {
      stopped.ifPresent(incarnations::resume);
    }
    if (!losses.areNone()) {
      LOG.error(
          "osd={} objects={} event=index-incomplete kept-bytes={} cause=\"{}\" effect=\"older"
              + " files missing from the index return EIO; the old segments are kept\"",
          osd,
          disk.name(),
          segments.bytesBelow(losses.segments()),
          losses.all().getLast().loss().cause());
    }
    // The members of a set delete the dead segments of earlier masters themselves.
    this.counting =
        inherited.isPresent()
            ? Optional.empty()
            : Optional.of(new Counting(index, segments, lineage, losses.segments(), background));
    this.small = new SmallContent(index, segments);
    this.sweep = new Sweep(this, background);
    this.allocations =
        new Allocations(segments, blocks, inherited.map(Checkpoint::bytes).orElse(0L));
    this.copy =
        disk.memberCopy()
            .orElse(
                new StoredCopy(
                    osd, records, disk, space, sizes.objectsAtOnce(), allocations::bytes, faults));
    counting.ifPresent(background::execute);
    this.files = new FileCount(index, background);
  }

  /**
   * The store's disk and memory limits.
   *
   * @param segmentBytes size of a segment file, a multiple of 4 KiB
   * @param maxReserveBytes free space that data may not use; at most a sixth of the disk. It must
   *     exceed the LSM store's own reserve on the same disk
   * @param blockMapCacheBytes cache size for clean block maps, which take up to 4 KiB each
   * @param preparedBlocks 4 KiB blocks to zero-fill at a time for small writes; 0 disables this
   * @param inlineBlocks limit of unsynced inline blocks in memory; with 0 all writes go to segments
   * @param objectsAtOnce objects per step of background work, chosen to take a few milliseconds and
   *     less than 1 MiB
   */
  public record Sizes(
      long segmentBytes,
      long maxReserveBytes,
      long blockMapCacheBytes,
      int preparedBlocks,
      int inlineBlocks,
      int objectsAtOnce) {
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
  public static boolean isKnownTo(Store index) {
    return !ObjectIndex.isEmpty(Records.of(index));
  }

  /**
   * Opens the store in a directory.
   *
   * @param index the node's LSM store, which the caller still owns
   * @throws IOException if the directory is unusable or does not match the index
   */
  public static ObjectStore open(Path directory, Store index, OsdId osd, Sizes sizes)
      throws IOException {
    return open(directory, index, Records.of(index), osd, sizes);
  }

  /**
   * As {@link #open(Path, Store, OsdId, Sizes)}, with another way to commit.
   *
   * @param records reads from the given LSM store, and commits to it
   */
  public static ObjectStore open(
      Path directory, Store index, Records records, OsdId osd, Sizes sizes) throws IOException {
    List<Loss> given = index.losses("osd.");
    ObjectStore store =
        open(osd, records, GivenUp.objects(given), FileBlockDisk.in(directory), sizes);
    index.resolveLosses("osd.", given); // the object store has now recorded them
    return store;
  }

  /**
   * Opens a replica set's store on its master.
   *
   * @param records the replicated records
   * @param disk writes to all members
   * @throws IOException if the disk fails, or the records cannot be used
   */
  public static ObjectStore open(OsdId osd, Records records, BlockDisk disk, Sizes sizes)
      throws IOException {
    return open(osd, records, List.of(), disk, sizes);
  }

  private static ObjectStore open(
      OsdId osd, Records records, List<Lineage.Lost> found, BlockDisk disk, Sizes sizes)
      throws IOException {
    ExecutorService syncing = thread("osd-sync");
    ExecutorService deleting = thread("osd-delete");
    ExecutorService background = thread("osd-background");
    try {
      ObjectStore store =
          new ObjectStore(
              osd, records, found, disk, sizes, Clock.systemUTC(), syncing, deleting, background);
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
    return Executors.newSingleThreadExecutor(Thread.ofPlatform().name(name).daemon().factory());
  }

  StoredCopy copy() {
    return copy;
  }

  BlockDisk disk() {
    return disk;
  }

  /** Records a read or write. */
  void used() {
    uses.increment();
  }

  long uses() {
    return uses.sum();
  }

  /** Whether other OSDs have copies of the segments. */
  boolean hasCopies() {
    return disk.hasCopies();
  }

  /**
   * Whether this node should hold all blocks. Until then, missing ones may be on other replicas.
   */
  boolean hasAll() {
    return disk.hasAll();
  }

  /** Counts repaired copies of blocks. */
  void mended(int copies) {
    copy.repaired().add(copies);
  }

  long mended() {
    return copy.repaired().sum();
  }

  public Allocations allocations() {
    return allocations;
  }

  /**
   * Opens a file for its single writer, which must {@linkplain FileObjects#leave release} it. First
   * waits for a previous owner's commit in flight, which would make the loaded state stale.
   *
   * @throws StoreFailure EIO if the index cannot be read
   */
  public FileObjects open(FileId file) throws StoreFailure {
    owners.enter(file);
    return opened(file);
  }

  /** Opens a file that is not in use, and keeps others out until it is released. */
  Optional<FileObjects> openAlone(FileId file) throws StoreFailure {
    return !syncer.isCommitting(file) && owners.enterAlone(file)
        ? Optional.of(opened(file))
        : Optional.empty();
  }

  private FileObjects opened(FileId file) throws StoreFailure {
    try {
      syncer.awaitCommitOf(file);
      blockMaps.drop(file); // the last owner may not have seen the outcome of its commit
      lineage.opens(file);
      return new FileObjects(this, file, index.file(file), index.note(file));
    } catch (StoreFailure | RuntimeException e) {
      left(file, false);
      throw e;
    }
  }

  /** See {@link Deletions#of}. */
  CompletionStage<List<FileId>> delete(List<FileId> unused) {
    return syncer.asOneDeletion(() -> new Deletions(this, background).of(unused));
  }

  /**
   * Records that an owner has released a file.
   *
   * @param isToBeCleared the file must be opened again to finish a purge or migration
   */
  void left(FileId file, boolean isToBeCleared) {
    owners.left(file);
    if (isToBeCleared) {
      sweep.found(file);
    }
  }

  /** Refuses further opens, and returns the files that their owners must now release. */
  public List<FileId> stopOpening() {
    return owners.refuse();
  }

  /**
   * Blocks opens of a file until the future completes or {@link Syncer#release} is called.
   *
   * @return false if the file is open or has a commit in flight
   */
  boolean occupy(FileId file, CompletableFuture<Void> until) {
    return owners.tryWithout(file, () -> syncer.occupy(file, until));
  }

  /**
   * Returns some files whose pending purge or migration resumes when they are opened. Call it
   * periodically, because it also triggers housekeeping.
   */
  public List<FileId> toBeCleared() {
    try {
      background.execute(this::settleMarks);
      background.execute(small::look);
      background.execute(segments::giveBackRest);
    } catch (RejectedExecutionException e) {
      return List.of(); // the store is closing
    }
    return sweep.take();
  }

  private void settleMarks() {
    try {
      lineage.settle();
    } catch (IOException | StoreException e) {
      LOG.warn("osd={} event=files-not-noted cause=\"{}\"", osd, e.getMessage());
    }
  }

  /** Seconds since 1970. */
  long now() {
    return clock.instant().getEpochSecond();
  }

  int objectsAtOnce() {
    return sizes.objectsAtOnce();
  }

  OsdId osd() {
    return osd;
  }

  Segments segments() {
    return segments;
  }

  Syncer syncer() {
    return syncer;
  }

  ObjectIndex index() {
    return index;
  }

  DiskFaults faults() {
    return faults;
  }

  Losses losses() {
    return losses;
  }

  BlockMapCache blockMaps() {
    return blockMaps;
  }

  Inlining.Budget inlining() {
    return inlining;
  }

  Owners owners() {
    return owners;
  }

  Sweep sweep() {
    return sweep;
  }

  Space space() {
    return space;
  }

  Incarnations incarnations() {
    return incarnations;
  }

  /**
   * Returns the bytes that file data occupies, at least 1 if there is any, or empty while that is
   * unknown.
   */
  public Optional<Long> contentBytes() {
    long bytes = segments.liveBlocks() * BlockMap.BLOCK_BYTES;
    return bytes == 0 && isCounted()
        ? small.isAny().map(is -> is ? 1L : 0L)
        : Optional.of(bytes).filter(b -> b > 0);
  }

  /** Whether the live blocks of all segments have been counted. */
  public boolean isCounted() {
    return counting.map(Counting::isDone).orElse(true);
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
  public boolean hasLost() {
    return !losses.areNone();
  }

  /**
   * Lets syncs of up to 64 KiB go wholly through the log; see {@link Inlining}.
   *
   * @param isFormatKnown whether all nodes that may open this store can read staged objects
   */
  public void stageSyncsWhen(BooleanSupplier isFormatKnown) {
    inlining.limitBy(
        () ->
            isFormatKnown.getAsBoolean()
                ? Inlining.Limits.WITH_STAGING
                : Inlining.Limits.WITHOUT_STAGING);
  }

  /** Returns the source of write sequence numbers. */
  public Ranking ranking() {
    return ranking;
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
   * @param late runs after a timeout, before the segments are closed
   */
  public boolean close(Duration limit, Runnable late) throws IOException {
    return close(limit, limit, late);
  }

  private boolean close(Duration forOwners, Duration limit, Runnable late) throws IOException {
    long until = System.nanoTime() + limit.toNanos();
    boolean ended = false;
    try {
      ended = owners.await(System.nanoTime() + forOwners.toNanos());
      ended &= syncer.close(left(until), TimeUnit.NANOSECONDS);
      if (!threads.isEmpty() && counting.isPresent()) {
        counting.get().stop().get(left(until), TimeUnit.NANOSECONDS);
      }
      for (ExecutorService t : threads) {
        t.shutdown();
        ended &= t.awaitTermination(left(until), TimeUnit.NANOSECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      ended = false;
    } catch (TimeoutException | ExecutionException e) {
      ended = false;
    }
    OptionalLong unbroken = incarnations.ofAll();
    try {
      if (!ended) {
        LOG.warn("osd={} event=close-timeout", osd);
        late.run();
      } else if (unbroken.isPresent()) {
        new StopMark(disk).leave(unbroken.getAsLong());
      }
      if (ended) {
        noteFiles();
      }
    } finally {
      segments.close();
    }
    return ended && unbroken.isPresent();
  }

  /**
   * If this fails on a full disk, the next start merely assumes that some more files were written.
   */
  private void noteFiles() {
    try {
      lineage.stops();
    } catch (IOException | StoreException e) {
      LOG.warn("osd={} event=files-not-noted cause=\"{}\"", osd, e.getMessage());
    }
  }

  private static long left(long until) {
    return Math.max(0, until - System.nanoTime());
  }

  /** As {@link #close(Duration)}, but waits for the disk only. */
  @Override
  public void close() throws IOException {
    boolean ignored = close(Duration.ZERO, Duration.ofSeconds(30), () -> {});
  }
}
