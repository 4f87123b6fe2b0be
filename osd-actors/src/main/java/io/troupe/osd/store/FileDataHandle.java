package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.LayoutFence;
import io.troupe.actors.replica.MigrationSourceOsd;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.SyncedSizeAndMtime;
import io.troupe.actors.snapshot.SnapshotSafetyRule;
import io.troupe.actors.stream.ObjectRequest;
import io.troupe.lsm.Durability;
import io.troupe.osd.store.FileRemovalBuilder.PurgeProgress;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes and commits one file's objects on this OSD; {@link FileDataReader} reads them. Not
 * thread-safe, except that calls of {@link ObjectReadPlan#read} may run concurrently with each
 * other, though not with a write, truncate or delete.
 *
 * <p>One commit runs at a time, started by {@link #sync}, {@link #truncate}, {@link #delete} or
 * {@link #purge}. When its stage completes, the owner calls {@link #committed}, {@link
 * #notCommitted} after a refusal, or {@link #abandon} if the outcome is unknown. Reads and writes
 * may run during a sync, and reads during a purge. Nothing may run during a truncate or delete,
 * which takes effect in {@link #committed}.
 *
 * <p>A truncate or delete is one durable commit of bounded size, however large the file. The
 * removed objects then count as deleted ({@link PendingTruncates}). {@link #purge} purges them from
 * the index in steps, from the end, and resumes after a crash.
 */
public final class FileDataHandle {
  /** How many former owners of a file's data are recorded. */
  public static final int MAX_FORMER_OSDS = OsdFileLifecycleRecord.MAX_FORMER_OSDS;

  /** The commit in flight, with the state to apply when it completes. */
  private sealed interface Commit {
    /** There was nothing to do. */
    record NoOp() implements Commit {}

    record Sync() implements Commit {}

    /** Truncate or delete. */
    record Truncate(PurgeProgress purgeProgress, OsdFileLifecycleRecord after) implements Commit {}

    record Purge(PurgeProgress purgeProgress) implements Commit {}

    record UpdateOwnership(OsdFileLifecycleRecord after) implements Commit {}

    /**
     * Replaces a truncate or purge that a full disk has no room for; see {@link
     * VersionCommit#preserveAhead}.
     */
    record PreserveAhead() implements Commit {}

    /** Changes only preserved versions. */
    record Versions(BlockExtentList freed) implements Commit {}
  }

  private final ObjectStore store;
  private final FileId file;
  private final ChecksummedBlockIo checksummedBlockIo;
  private final DirtyBlockMapTracker maps;
  private final InlineDataPolicy inlineDataPolicy;
  private final ObjectBlockWriter writer;
  private final FileDataReader fileDataReader;
  private final FileVersions versions;
  private final long incarnation;
  private OsdFileLifecycleRecord record;

  /** The object below which {@link #purge} continues. */
  private long purgeCursor = Long.MAX_VALUE;

  private Optional<VersionId> purgedVersion = Optional.empty();
  private @Nullable Commit inFlight;

  /** The share of the commit in flight that concerns snapshots. */
  private @Nullable VersionCommit versionCommit;

  private Map<VersionId, BitSet> lastPreserved = Map.of();
  private boolean mustRepeat;
  private boolean isClosed;
  private final ObjectIndex.LastCommit lastCommit;
  private boolean hasCommitRecord;
  private @Nullable Supplier<byte[]> ownerStateSupplier;
  private SyncedSizeAndMtime syncedEnd;

  /** Whether {@link BlockAllocationTracker} knows that this file may have uncommitted blocks. */
  private boolean isPinned;

  /** The last commit of changes included all of the file's blocks below this location. */
  private long takenBelow;

  private final Consumer<ReplicaCommit> persist;

  FileDataHandle(
      ObjectStore store, FileId file, ReplicaRecords recovered, Consumer<ReplicaCommit> persist) {
    this.persist = persist;
    this.lastCommit = recovered.lastCommit;
    this.hasCommitRecord = lastCommit.commitRecord().isPresent();
    this.syncedEnd =
        lastCommit
            .commitRecord()
            .map(FileLastSyncRecord::syncedEnd)
            .orElse(SyncedSizeAndMtime.NONE);
    this.store = store;
    this.file = file;
    this.checksummedBlockIo = new ChecksummedBlockIo(store, file);
    this.maps =
        new DirtyBlockMapTracker(
            file,
            store.blockMaps(),
            object -> store.index().loadVisible(file, this.record, object));
    this.inlineDataPolicy = new InlineDataPolicy(store.inlineBudget());
    this.writer = new ObjectBlockWriter(store, checksummedBlockIo, maps, inlineDataPolicy);
    this.fileDataReader = new FileDataReader(this, store, file, maps);
    this.versions = new FileVersions(this, store, file);
    this.record = recovered.lifecycle;
    this.incarnation = store.incarnations().of(file);
  }

  public int truncateEpoch() {
    return record.truncateEpoch();
  }

  /** Records that the MRC is about to commit a truncate with that epoch. */
  public void announceTruncate(int epoch) {
    store.announcedTruncates().add(file, epoch);
  }

  /**
   * See {@link AnnouncedTruncates#rulesOut}. Only the OSD that owns the data gets announcements.
   */
  public boolean rulesOutTruncate(int knownEpoch, Duration age) {
    return !isDeleted()
        && migrationState() instanceof MigrationState.Local
        && truncateEpoch() <= knownEpoch
        && store.announcedTruncates().rulesOut(file, knownEpoch, age);
  }

  /**
   * Returns the incarnation. Unsynced writes survive while it stays the same; see {@link
   * UnsyncedDataLossTracker}.
   */
  public long incarnation() {
    return incarnation;
  }

  /**
   * Whether the file has lost writes while the OSD was running, which clients may have to replay.
   */
  public boolean hasLostWrites() {
    return store.incarnations().hasLost(file);
  }

  /** Returns the source of write sequence numbers, which all files share. */
  public WriteSequenceNumberGenerator sequencer() {
    return store.sequencer();
  }

  /** Returns the state that the previous owner stored with its last commit. */
  public Optional<byte[]> commitRecord() {
    return lastCommit.commitRecord().map(FileLastSyncRecord::ownerState);
  }

  /** Returns the synced end, including writes whose commit is pending. */
  public SyncedSizeAndMtime syncedEnd() {
    return syncedEnd;
  }

  /** Records the end of a write, for the commit that makes the write durable. */
  public void extendSyncedEnd(SyncedSizeAndMtime ofWrite) {
    syncedEnd = syncedEnd.and(ofWrite);
  }

  /** Whether the index cannot have lost a later commit record. */
  public boolean isCommitRecordCurrent() {
    return lastCommit.isLast();
  }

  /**
   * Stores the owner's state atomically with each commit of writes.
   *
   * @param now called when a commit starts; its result must cover all writes so far
   */
  public void persistWithCommits(Supplier<byte[]> now) {
    ownerStateSupplier = now;
  }

  private void commitRecord(PerFileObjectIndexUpdate change, OsdFileLifecycleRecord after) {
    if (after.isDeleted()) {
      if (hasCommitRecord) {
        change.inlineDeletes().add(ObjectIndex.COMMIT_RECORD_OBJECT);
      }
    } else if (ownerStateSupplier != null) {
      hasCommitRecord = true;
      change
          .inlinePuts()
          .put(
              ObjectIndex.COMMIT_RECORD_OBJECT,
              new FileLastSyncRecord(syncedEnd, ownerStateSupplier.get()).encode());
    }
  }

  /**
   * Whether the file is deleted. It must then not be written, even if a client still has it open.
   */
  public boolean isDeleted() {
    return record.isDeleted();
  }

  public List<LayoutFence> fences() {
    return record.fences();
  }

  public MigrationState migrationState() {
    return record.migrationState();
  }

  /** Returns the OSDs that had the data before, most recent first. */
  public List<MigrationSourceOsd> formerOsds() {
    return record.formerOsds();
  }

  /**
   * Refuses a request that knows of a truncate which this store has lost, along with later changes.
   *
   * @throws ObjectStoreException EIO
   */
  public void requireKnownEpoch(int truncateEpoch) throws ObjectStoreException {
    if (record.mayMissTruncates() && truncateEpoch > record.truncateEpoch()) {
      throw new ObjectStoreException(
          Errno.EIO,
          "file "
              + file
              + " was truncated, but the object index has no record of that; remove it, or"
              + " truncate it to zero and rewrite it");
    }
  }

  public boolean isDirty() {
    return !maps.dirty().isEmpty();
  }

  public int dirtyObjects() {
    return maps.dirty().size();
  }

  /** Whether the changes fill a commit, by their number or by their inline bytes. */
  public boolean fillsCommit(int maxObjects) {
    // With a snapshot, each object may also change a preserved version.
    return dirtyObjects() * (versions.newestSnapshot() == 0 ? 1L : 2L) >= maxObjects
        || maps.inlineBytes() > store.index().maxBatchBytes() / 2;
  }

  /** Whether the last commit of the changes was refused. */
  public boolean wasRefused() {
    return maps.wasRefused();
  }

  /** Returns the reader of the file's data, synced or not. */
  public FileDataReader content() {
    return fileDataReader;
  }

  /** Returns the reader of the file's snapshots. */
  public FileVersions versions() {
    return versions;
  }

  /** Looks up the range of a read, in the live data or in a snapshot. */
  public ObjectReadPlan locate(ObjectRequest read) throws ObjectStoreException {
    return read.snapshot() == 0
        ? fileDataReader.locate(read.object(), read.offsetInObject(), read.lengthBytes())
        : versions.locate(
            read.snapshot(), read.object(), read.offsetInObject(), read.lengthBytes());
  }

  /** Returns the blocks that the last successful commit has added to each preserved version. */
  public Map<VersionId, BitSet> lastPreserved() {
    return lastPreserved;
  }

  /** Runs a {@link FileScrubber}. Any thread may call it. */
  public ReplicaExtents check(long first) throws ObjectStoreException {
    return new FileScrubber(store, file).from(first);
  }

  /**
   * Deletes other files of the same volume; see {@link BulkFileCommitter}. Any thread may call it.
   */
  public CompletionStage<List<Long>> deleteOthers(List<Long> inodes) {
    return store
        .delete(inodes.stream().map(inode -> new FileId(file.volume(), inode)).toList())
        .thenApply(deleted -> deleted.stream().map(FileId::inode).toList());
  }

  /**
   * Opens another file of the store exclusively, until it is {@linkplain #release released}. Any
   * thread may call it.
   *
   * @return empty if that file has an owner or a commit in flight
   */
  public Optional<FileDataHandle> openOther(FileId other) throws ObjectStoreException {
    return store.openExclusively(other);
  }

  /**
   * Starts a {@link #sync} to stable storage of each given file. They share one force of their
   * segments and, as far as they fit, one commit. Only their owner's thread may call it.
   */
  public List<CompletableFuture<Void>> syncTogether(List<FileDataHandle> files) {
    return store
        .groupCommitter()
        .asOneGroup(
            () -> files.stream().map(f -> f.sync(Durability.SYNC).toCompletableFuture()).toList());
  }

  OsdFileLifecycleRecord record() {
    return record;
  }

  ChecksummedBlockIo blocks() {
    return checksummedBlockIo;
  }

  // ---- writing

  /**
   * Writes a range, which becomes durable with the next {@link #sync}.
   *
   * @throws ObjectStoreException ENOSPC, or EBUSY while space is being freed, which leave the range
   *     unchanged; or EIO, which leaves old or new bytes
   */
  public void write(long object, int offset, MemorySegment data) throws ObjectStoreException {
    write(object, offset, data, false);
  }

  /**
   * Writes a range, which may {@linkplain OsdDiskReserveGuard#claim(long, boolean) use the
   * reserve}.
   */
  public void write(long object, int offset, MemorySegment data, boolean mayUseReserve)
      throws ObjectStoreException {
    if (data.byteSize() > 0) {
      pin();
      try {
        writer.write(object, offset, data, mayUseReserve);
      } catch (ObjectStoreException e) {
        throw e.errno() == Errno.ENOSPC && store.space().expectsSpace(System.nanoTime())
            ? new ObjectStoreException(
                Errno.EBUSY, "the OSD's disk is full until more data is coded", e)
            : e;
      } finally {
        unpinIfClean();
      }
    }
  }

  /** Zeroes a range and frees the blocks that it covers; otherwise as {@link #write}. */
  public void punch(long object, int offset, int length) throws ObjectStoreException {
    pin();
    try {
      writer.punch(object, offset, length);
    } finally {
      unpinIfClean();
    }
  }

  /** Lets the blocks of a range read as EIO; otherwise as {@link #write}. */
  public void markLost(long object, int offset, int length) throws ObjectStoreException {
    writer.markLost(object, offset, length);
  }

  /**
   * Lets syncs of up to 64 KiB go wholly through the log, if the store {@linkplain
   * ObjectStore#stageSyncsWhen permits it}. The owner must then call {@link #destage} periodically
   * while the file {@link #hasStagedBlocks}.
   */
  public void allowStaging() {
    inlineDataPolicy.allowStaging();
  }

  /** Whether blocks wait in the index to be moved to a segment. */
  public boolean hasStagedBlocks() {
    return inlineDataPolicy.hasStaged();
  }

  /**
   * Moves the staged blocks to segments. The data stays the same, but this counts as a write: no
   * read may run concurrently, and the next {@link #sync} commits it.
   */
  public void destage() {
    pin();
    try {
      writer.destage();
    } finally {
      unpinIfClean();
    }
  }

  private void pin() {
    if (!isPinned) {
      isPinned = true;
      store.allocations().pin(this);
    }
  }

  private void unpinIfClean() {
    if (isPinned && inFlight == null && !isDirty()) {
      isPinned = false;
      store.allocations().release(this);
    }
  }

  // ---- commits

  /** Whether {@link #sync} would have anything to do. */
  public boolean needsSync(Durability durability) {
    return isDirty()
        || (durability == Durability.SYNC && store.groupCommitter().hasUnsyncedCommits());
  }

  /**
   * Starts to make all writes so far durable. Their blocks are no longer overwritten in place, so
   * further writes may run at once.
   *
   * @param durability {@link Durability#INTERVAL} if the data only has to survive a process crash
   */
  public CompletionStage<Void> sync(Durability durability) {
    requireNoCommit();
    if (writer.damage().isPresent()) {
      return CompletableFuture.failedFuture(writer.damage().get());
    }
    if (!isDirty()) {
      inFlight = new Commit.NoOp();
      return durability == Durability.SYNC
          ? store.groupCommitter().syncLog()
          : CompletableFuture.completedFuture(null);
    }
    try (VersionCommit preserving = beginVersionCommit(record)) {
      PerFileObjectIndexUpdate change = PerFileObjectIndexUpdate.of(file, Optional.empty());
      // Replaced blocks may be freed only if no index that can survive a power loss references
      // them.
      Durability possible = maps.hasReplaced() ? Durability.SYNC : durability;
      Set<Integer> segments = takeUnsaved(preserving, change, record);
      inFlight = new Commit.Sync();
      if (durability != Durability.SYNC
          && change.puts().size() > InlineDataPolicy.Limits.WITH_STAGING.perSync()) {
        inlineDataPolicy
            .appended(); // scattered writes that the client does not sync gain nothing from the log
      }
      return submit(preserving, segments, change, false, possible);
    } catch (ObjectStoreException e) {
      inFlight = new Commit.NoOp();
      return CompletableFuture.failedFuture(e.asRefusalIfTemporary());
    }
  }

  private VersionCommit beginVersionCommit(OsdFileLifecycleRecord state) {
    VersionCommit commit = new VersionCommit(store, file, this::pin);
    commit.limitTo(state.lastSnapshot());
    return commit;
  }

  private CompletionStage<Void> submit(
      VersionCommit preserving,
      Set<Integer> segments,
      PerFileObjectIndexUpdate change,
      boolean reclaims,
      Durability durability) {
    versionCommit = preserving;
    return preserving.watch(
        submit(preserving.withSegments(segments), change, reclaims, durability));
  }

  private CompletionStage<Void> submit(
      Set<Integer> segments,
      PerFileObjectIndexUpdate change,
      boolean reclaims,
      Durability durability) {
    var request =
        new ObjectStoreGroupCommitter.CommitRequest(
            segments, removedBlocks(), change, reclaims, durability, new CompletableFuture<>());
    persist.accept(new ReplicaCommit(store.groupCommitter(), request));
    return request.done();
  }

  /** Returns the blocks that the commit in flight frees or preserves. */
  private BlockExtentList removedBlocks() {
    return switch (Objects.requireNonNull(inFlight)) {
      case Commit.Versions(BlockExtentList freed) -> freed.plus(maps.freed());
      case Commit.Truncate(PurgeProgress step, _) -> step.freed().plus(maps.freed());
      case Commit.Purge(PurgeProgress step) -> step.freed().plus(maps.freed());
      case Commit.Sync _, Commit.NoOp _, Commit.PreserveAhead _, Commit.UpdateOwnership _ ->
          maps.freed();
    };
  }

  /** Adds all writes since the last commit, and returns the segments to force. */
  private Set<Integer> takeUnsaved(
      VersionCommit preserving, PerFileObjectIndexUpdate change, OsdFileLifecycleRecord after)
      throws ObjectStoreException {
    for (Map.Entry<Long, BlockMap> dirty : maps.dirty().entrySet()) {
      preserving.preserve(record, dirty.getKey(), dirty.getValue(), change);
    }
    takenBelow = store.allocations().end();
    maps.beginCommit()
        .forEach(
            (object, map) -> {
              map.seal();
              change.put(object, map, after.storesCreationEpochs());
            });
    inlineDataPolicy.beginCommit();
    commitRecord(change, after);
    return maps.unforced();
  }

  private CompletionStage<Void> nothingToCommit() {
    inFlight = new Commit.NoOp();
    return CompletableFuture.completedFuture(null);
  }

  /** Whether the next truncate must wait until the pending ones are purged. */
  public boolean mustPurgeFirst() {
    return record.pendingTruncates().isFull()
        || versions.hasTruncateBefore(versions.newestSnapshot());
  }

  /**
   * Starts a truncate, which also syncs the remaining data. It has no effect unless the epoch is
   * newer. See also {@link #mustRepeat}.
   *
   * @param sizeBytes the new size of the whole file; for an extending truncate the old size,
   *     because data beyond it was never part of the file
   * @throws ObjectStoreException if the last block cannot be read; no commit is started then
   */
  public CompletionStage<Void> truncate(int epoch, long sizeBytes, ReplicaLocation location)
      throws ObjectStoreException {
    return truncate(epoch, sizeBytes, location.striping().objectSizeBytes(), 0);
  }

  /**
   * As {@link #truncate(int, long, ReplicaLocation)}.
   *
   * @param lastSnapshot see {@link io.troupe.actors.replica.ReplicaCommand.Truncate}
   */
  public CompletionStage<Void> truncate(int epoch, long sizeBytes, int objectSize, int lastSnapshot)
      throws ObjectStoreException {
    requireNoCommit();
    versions.requireKnown(lastSnapshot);
    if (epoch <= record.truncateEpoch()) {
      return nothingToCommit(); // that truncate is durable, or its epoch would not be known
    }
    if (writer.damage().isPresent()) {
      inFlight = new Commit.NoOp();
      return CompletableFuture.failedFuture(writer.damage().get());
    }
    pin();
    try (VersionCommit preserving = beginVersionCommit(record)) {
      int last =
          Math.min(
              lastSnapshot == 0 ? preserving.set().newest() : lastSnapshot, record.lastSnapshot());
      preserving.limitTo(last);
      FileRemovalBuilder builder = removalBuilder(preserving);
      if (lastSnapshot != 0) {
        builder.markRetained();
      }
      return startRemoval(
          preserving,
          () ->
              submitRemoval(
                  preserving, builder.truncate(writer, epoch, sizeBytes, objectSize, last)));
    } finally {
      unpinIfClean();
    }
  }

  private interface CommitStart {
    CompletionStage<Void> start() throws ObjectStoreException;
  }

  /** Starts a removal, or a step towards it if one commit cannot preserve its inline blocks. */
  private CompletionStage<Void> startRemoval(VersionCommit preserving, CommitStart removal)
      throws ObjectStoreException {
    try {
      return removal.start();
    } catch (ObjectStoreException e) {
      VersionCommit.Overflow overflow = preserving.overflow().orElseThrow(() -> e);
      try (VersionCommit ahead = beginVersionCommit(record)) {
        PerFileObjectIndexUpdate change = PerFileObjectIndexUpdate.of(file, Optional.empty());
        ahead.preserveAhead(record, overflow, change);
        inFlight = new Commit.PreserveAhead();
        return submit(ahead, Set.of(), change, true, Durability.SYNC);
      }
    }
  }

  /**
   * Whether the last successful commit has only prepared its truncate or purge, which the owner
   * must start again. This happens only on a full disk.
   */
  public boolean mustRepeat() {
    return mustRepeat;
  }

  /**
   * Starts to delete the file. A tombstone then rejects writes for {@link
   * ObjectStore#TOMBSTONE_RETENTION}.
   */
  public CompletionStage<Void> delete() throws ObjectStoreException {
    requireNoCommit();
    if (isDeleted()) {
      return nothingToCommit();
    }
    return removeAll(record.deleted(store.now()));
  }

  private CompletionStage<Void> removeAll(OsdFileLifecycleRecord after)
      throws ObjectStoreException {
    try (VersionCommit preserving = beginVersionCommit(after)) {
      return submitRemoval(preserving, removalBuilder(preserving).removeAll(after));
    }
  }

  private FileRemovalBuilder removalBuilder(VersionCommit preserving) {
    return new FileRemovalBuilder(store, file, record, maps, versions, preserving);
  }

  private CompletionStage<Void> submitRemoval(
      VersionCommit preserving, FileRemovalBuilder.Removal removal) {
    commitRecord(removal.change(), removal.after());
    inFlight = new Commit.Truncate(removal.progress(), removal.after());
    return submit(preserving, removal.segments(), removal.change(), true, removal.durability());
  }

  /** Whether truncated or deleted objects are still in the index. */
  public boolean needsPurge() {
    return !record.pendingTruncates().isEmpty();
  }

  /**
   * Starts to purge one batch of truncated objects. The last step also commits the objects that
   * replace truncated ones, or a crash would bring the old ones back.
   */
  public CompletionStage<Void> purge() throws ObjectStoreException {
    requireNoCommit();
    try (VersionCommit preserving = beginVersionCommit(record)) {
      return startRemoval(preserving, () -> purge(preserving));
    } finally {
      unpinIfClean();
    }
  }

  private CompletionStage<Void> purge(VersionCommit preserving) throws ObjectStoreException {
    FileRemovalBuilder builder = removalBuilder(preserving);
    PurgeProgress purgeProgress = builder.purge(purgeCursor, purgedVersion);
    PerFileObjectIndexUpdate deletes = builder.change();
    if (!purgeProgress.isLast()) {
      inFlight = new Commit.Purge(purgeProgress);
      return submit(preserving, Set.of(), deletes, true, Durability.SYNC);
    }
    if (writer.damage().isPresent()) {
      return CompletableFuture.failedFuture(writer.damage().get());
    }
    PerFileObjectIndexUpdate change = deletes.with(record, record.purged());
    Set<Integer> segments = takeUnsaved(preserving, change, record.purged());
    inFlight = new Commit.Purge(purgeProgress);
    return submit(preserving, segments, change, true, Durability.SYNC);
  }

  /**
   * Starts to free those blocks of some preserved versions that no snapshot needs. Nothing may run
   * meanwhile.
   */
  public CompletionStage<Void> trimVersions(List<VersionId> ids) throws ObjectStoreException {
    requireNoCommit();
    try (VersionCommit commit = beginVersionCommit(record)) {
      PerFileObjectIndexUpdate change = PerFileObjectIndexUpdate.of(file, Optional.empty());
      BlockExtentList freed = new BlockExtentList();
      for (VersionId id : ids) {
        versions.trim(commit.set(), id, change, freed);
      }
      if (change.versions().isEmpty()) {
        return nothingToCommit();
      }
      inFlight = new Commit.Versions(freed);
      return submit(commit, Set.of(), change, true, Durability.SYNC);
    }
  }

  /**
   * Starts to store the preserved versions that a migration's source has sent as a {@link
   * VersionTransfer}.
   */
  public CompletionStage<Void> receiveVersions(MemorySegment payload) throws ObjectStoreException {
    requireNoCommit();
    try (VersionCommit commit = beginVersionCommit(record)) {
      PerFileObjectIndexUpdate change = PerFileObjectIndexUpdate.of(file, Optional.empty());
      versions.receive(payload, commit, change);
      inFlight = new Commit.Versions(new BlockExtentList());
      return submit(commit, Set.of(), change, false, Durability.SYNC);
    } finally {
      unpinIfClean();
    }
  }

  /**
   * Whether the tombstone is half expired. If the file is still accessed, call {@link
   * #renewTombstone}.
   */
  public boolean isTombstoneOld() {
    return record.deletedAt().orElse(Long.MAX_VALUE)
        < store.now() - ObjectStore.TOMBSTONE_RETENTION.toSeconds() / 2;
  }

  /** Starts a commit that renews the tombstone. */
  public CompletionStage<Void> renewTombstone() {
    requireNoCommit();
    OsdFileLifecycleRecord renewed = record.withDeletionTime(store.now());
    inFlight =
        new Commit.Truncate(
            new PurgeProgress(new BlockExtentList(), purgeCursor, purgedVersion, false), renewed);
    PerFileObjectIndexUpdate change = PerFileObjectIndexUpdate.of(file, Optional.of(renewed));
    return submit(Set.of(), change, true, Durability.INTERVAL);
  }

  // ---- migration

  /** Starts a synced commit of the migration state, which leaves the data unchanged. */
  public CompletionStage<Void> commitMigrationState(MigrationState next) {
    return commitOwnership(next, formerOsds(), fences());
  }

  /** Starts a synced commit of a further fence. */
  public CompletionStage<Void> commitFence(LayoutFence fence) {
    return commitOwnership(migrationState(), formerOsds(), fence.addTo(fences()));
  }

  /**
   * Commits the migration state, at most {@link #MAX_FORMER_OSDS} former owners, and the fences.
   */
  public CompletionStage<Void> commitOwnership(
      MigrationState next, List<MigrationSourceOsd> formerOsds, List<LayoutFence> fences) {
    requireNoCommit();
    OsdFileLifecycleRecord after = record.withMigrationState(next, formerOsds).withFences(fences);
    inFlight = new Commit.UpdateOwnership(after);
    PerFileObjectIndexUpdate change =
        PerFileObjectIndexUpdate.of(file, Optional.empty()).with(record, after);
    return submit(Set.of(), change, true, Durability.SYNC);
  }

  /**
   * Starts the commit that passes ownership to the target, which has all data, and removes the data
   * here.
   */
  public CompletionStage<Void> switchOwnerTo(MigrationState.Migrated where)
      throws ObjectStoreException {
    requireNoCommit();
    if (writer.damage().isPresent()) {
      throw writer.damage().get();
    }
    return removeAll(record.migrated(where));
  }

  /** Whether the file has any object, including unsynced and unpurged ones. */
  public boolean hasObjects() throws ObjectStoreException {
    return isDirty()
        || !store.index().last(file, 0, Long.MAX_VALUE, 1).isEmpty()
        || !versions.isEmpty();
  }

  /**
   * Starts the commit that makes this OSD a migration's target. The file must have no {@linkplain
   * #hasObjects objects}.
   */
  public CompletionStage<Void> receive(MigrationState.Incoming from, int truncateEpoch)
      throws ObjectStoreException {
    requireNoCommit();
    OsdFileLifecycleRecord after =
        store.losses().truncated(OsdFileLifecycleRecord.incoming(from, truncateEpoch), 0);
    return removeAll(after);
  }

  private void requireNoCommit() {
    if (inFlight != null) {
      throw new IllegalStateException("a commit of file " + file + " is in progress");
    }
  }

  private Commit takeCommit() {
    Commit c = inFlight;
    if (c == null) {
      throw new IllegalStateException("no commit of file " + file + " is in progress");
    }
    inFlight = null;
    return c;
  }

  /** Applies the commit in flight after it has succeeded. */
  public void committed() {
    lastPreserved = versionCommit == null ? Map.of() : versionCommit.added();
    versions.forgetCached();
    mustRepeat = inFlight instanceof Commit.PreserveAhead;
    switch (takeCommit()) {
      case Commit.PreserveAhead() -> {}
      case Commit.NoOp() -> {}
      case Commit.Versions(BlockExtentList freed) -> store.segments().free(freed);
      case Commit.Sync() -> {
        saved();
        store.allocations().committedBelow(this, takenBelow);
      }
      case Commit.Truncate(PurgeProgress purgeProgress, OsdFileLifecycleRecord after) -> {
        maps.forget();
        inlineDataPolicy.forget();
        writer.forgetDamage();
        record = after;
        purged(purgeProgress);
        if (after.isDeleted()) {
          var unused = inlineDataPolicy.takeStaged();
          store.tombstoneSweeper().deleted();
        }
      }
      case Commit.Purge(PurgeProgress purgeProgress) -> {
        saved();
        purged(purgeProgress);
        if (purgeProgress.isLast()) {
          record = record.purged();
        }
      }
      case Commit.UpdateOwnership(OsdFileLifecycleRecord after) ->
          record =
              record
                  .withMigrationState(after.migrationState(), after.formerOsds())
                  .withFences(after.fences());
    }
    versionCommit = null;
    unpinIfClean();
  }

  private BlockExtentList unpreserved(BlockExtentList replaced) {
    return versionCommit == null || !store.follows(SnapshotSafetyRule.PRESERVE_BLOCKS)
        ? replaced
        : versionCommit.unpreserved(replaced);
  }

  private void purged(PurgeProgress step) {
    purgeCursor = step.below();
    purgedVersion = step.lastVersion();
    store.segments().freePurged(file, unpreserved(step.freed()), step.isLast());
  }

  private void saved() {
    store.segments().free(unpreserved(maps.committed()));
    inlineDataPolicy.committed();
  }

  /** Handles a commit that the index has refused. Nothing has changed, and it can be retried. */
  public void notCommitted() {
    if (versionCommit != null) {
      versionCommit.refused();
    }
    outcomeUnknown();
  }

  /**
   * Ends a commit without writes that may have taken effect. The owner must release the file next.
   */
  void outcomeUnknown() {
    versionCommit = null;
    switch (takeCommit()) {
      case Commit.NoOp n -> {}
      case Commit.Versions v -> {}
      case Commit.PreserveAhead p -> {}
      case Commit.Truncate c -> {}
      case Commit.UpdateOwnership r -> {}
      case Commit.Sync s -> unsaved();
      case Commit.Purge c -> unsaved();
    }
    unpinIfClean();
  }

  private void unsaved() {
    maps.notCommitted();
    inlineDataPolicy.notCommitted();
  }

  /**
   * Drops the unsynced data; the next incarnation tells writers so. This instance must not be used
   * afterwards. The blocks are freed at the next start, because it is unknown which of them the
   * index references.
   */
  public void abandon() {
    maps.abandon();
    inlineDataPolicy.forget();
    store.incarnations().lost(file);
  }

  /**
   * Releases the file. Uncommitted changes are {@linkplain #abandon abandoned}, or a later start
   * would regard them as durable.
   */
  public void release() {
    if (!isClosed) {
      isClosed = true;
      var unused = inlineDataPolicy.takeStaged();
      if (inFlight != null || isDirty()) {
        abandon();
      }
      if (isPinned) {
        store.groupCommitter().afterCommitOf(file, () -> store.allocations().release(this));
      }
      store.left(file, record.hasPendingWork());
    }
  }

  public FileId file() {
    return file;
  }
}
