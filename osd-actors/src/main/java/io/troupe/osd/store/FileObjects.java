package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.fs.ReplicaLocation;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.FormerOsd;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.SyncedEnd;
import io.troupe.lsm.Durability;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes and commits one file's objects on this OSD; {@link Content} reads them. Not thread-safe,
 * except that calls of {@link Extract#read} may run concurrently with each other, though not with a
 * write, truncate or delete.
 *
 * <p>One commit runs at a time, started by {@link #sync}, {@link #truncate}, {@link #delete} or
 * {@link #clear}. When its stage completes, the owner calls {@link #committed}, {@link
 * #notCommitted} after a refusal, or {@link #abandon} if the outcome is unknown. Reads and writes
 * may run during a sync, and reads during a purge. Nothing may run during a truncate or delete,
 * which takes effect in {@link #committed}.
 *
 * <p>A truncate or delete is one durable commit of bounded size, however large the file. The
 * removed objects then count as deleted ({@link Cuts}). {@link #clear} purges them from the index
 * in steps, from the end, and resumes after a crash.
 */
public final class FileObjects {
  /** How many former owners of a file's data are recorded. */
  public static final int MAX_FORMER = FileRecord.MAX_FORMER;

  /** The commit in flight, with the state to apply when it completes. */
  private sealed interface Commit {
    /** There was nothing to do. */
    record Nothing() implements Commit {}

    record Sync() implements Commit {}

    /** Truncate or delete. */
    record Cut(Cleared cleared, FileRecord after) implements Commit {}

    record Clear(Cleared cleared) implements Commit {}

    record Reside(FileRecord after) implements Commit {}
  }

  /**
   * The result of one purge step.
   *
   * @param freed the blocks of the purged objects
   * @param below objects from this one on have been examined
   * @param isLast no truncated object remains
   */
  private record Cleared(Runs freed, long below, boolean isLast) {}

  private final ObjectStore store;
  private final FileId file;
  private final Blocks blocks;
  private final ObjectMaps maps;
  private final Inlining inlining;
  private final BlockWriter writer;
  private final Content content;
  private final long incarnation;
  private FileRecord record;

  /** The object below which {@link #clear} continues. */
  private long uncleared = Long.MAX_VALUE;

  private @Nullable Commit underWay;
  private boolean left;
  private final ObjectIndex.Noted noted;
  private boolean hasNote;
  private @Nullable Supplier<byte[]> noting;
  private SyncedEnd syncedEnd;

  /** Whether {@link Allocations} knows that this file may have uncommitted blocks. */
  private boolean isPinned;

  /** The last commit of changes included all of the file's blocks below this location. */
  private long takenBelow;

  FileObjects(ObjectStore store, FileId file, FileRecord record, ObjectIndex.Noted noted) {
    this.noted = noted;
    this.hasNote = noted.note().isPresent();
    this.syncedEnd = noted.note().map(CommitNote::syncedEnd).orElse(SyncedEnd.NONE);
    this.store = store;
    this.file = file;
    this.blocks = new Blocks(store, file);
    this.maps = new ObjectMaps(file, store.blockMaps(), object -> load(this.record, object));
    this.inlining = new Inlining(store.inlining());
    this.writer = new BlockWriter(store, blocks, maps, inlining);
    this.content = new Content(this, store, file, maps);
    this.record = record;
    this.incarnation = store.incarnations().of(file);
  }

  private BlockMap load(FileRecord by, long object) throws StoreFailure {
    Optional<BlockMap> found = store.index().load(file, by, object);
    if (found.isEmpty()) {
      return BlockMap.begin(by.truncateEpoch());
    }
    return by.cuts().isGone(object, found.get().begunIn())
        ? BlockMap.beginOver(found.get(), by.truncateEpoch())
        : found.get();
  }

  public int truncateEpoch() {
    return record.truncateEpoch();
  }

  /**
   * Returns the incarnation. Unsynced writes survive while it stays the same; see {@link
   * Incarnations}.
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
  public Ranking ranking() {
    return store.ranking();
  }

  /** Returns the state that the previous owner stored with its last commit. */
  public Optional<byte[]> note() {
    return noted.note().map(CommitNote::ofOwner);
  }

  /** Returns the synced end, including writes whose commit is pending. */
  public SyncedEnd syncedEnd() {
    return syncedEnd;
  }

  /** Records the end of a write, for the commit that makes the write durable. */
  public void extendSyncedEnd(SyncedEnd ofWrite) {
    syncedEnd = syncedEnd.and(ofWrite);
  }

  /** Whether the index cannot have lost a later commit record. */
  public boolean isLastNote() {
    return noted.isLast();
  }

  /**
   * Stores the owner's state atomically with each commit of writes.
   *
   * @param now called when a commit starts; its result must cover all writes so far
   */
  public void noteWithCommits(Supplier<byte[]> now) {
    noting = now;
  }

  private void note(IndexChange change, FileRecord after) {
    if (after.isDeleted()) {
      if (hasNote) {
        change.inlineDeletes().add(ObjectIndex.NOTE);
      }
    } else if (noting != null) {
      hasNote = true;
      change.inlinePuts().put(ObjectIndex.NOTE, new CommitNote(syncedEnd, noting.get()).encode());
    }
  }

  /**
   * Whether the file is deleted. It must then not be written, even if a client still has it open.
   */
  public boolean isDeleted() {
    return record.isDeleted();
  }

  public Residence residence() {
    return record.residence();
  }

  /** Returns the OSDs that had the data before, most recent first. */
  public List<FormerOsd> former() {
    return record.former();
  }

  /**
   * Refuses a request that knows of a truncate which this store has lost, along with later changes.
   *
   * @throws StoreFailure EIO
   */
  public void requireKnown(int truncateEpoch) throws StoreFailure {
    if (record.mayMissTruncates() && truncateEpoch > record.truncateEpoch()) {
      throw new StoreFailure(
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
    return dirtyObjects() >= maxObjects || maps.inlineBytes() > store.index().mostBytes() / 2;
  }

  /** Whether the last commit of the changes was refused. */
  public boolean wasRefused() {
    return maps.wasRefused();
  }

  /** Returns the reader of the file's data, synced or not. */
  public Content content() {
    return content;
  }

  /** Runs a {@link FileCheck}. Any thread may call it. */
  public ReplicaExtents check(long first) throws StoreFailure {
    return new FileCheck(store, file).from(first);
  }

  /** Deletes other files of the same volume; see {@link Deletions#of}. Any thread may call it. */
  public CompletionStage<List<Long>> deleteOthers(List<Long> inodes) {
    return store
        .delete(inodes.stream().map(inode -> new FileId(file.volume(), inode)).toList())
        .thenApply(deleted -> deleted.stream().map(FileId::inode).toList());
  }

  /**
   * Opens another file of the store exclusively, until it is {@linkplain #leave released}. Any
   * thread may call it.
   *
   * @return empty if that file has an owner or a commit in flight
   */
  public Optional<FileObjects> openOther(FileId other) throws StoreFailure {
    return store.openAlone(other);
  }

  /**
   * Starts a {@link #sync} to stable storage of each given file. They share one force of their
   * segments and, as far as they fit, one commit. Only their owner's thread may call it.
   */
  public List<CompletableFuture<Void>> syncTogether(List<FileObjects> files) {
    return store
        .syncer()
        .asOneGroup(
            () -> files.stream().map(f -> f.sync(Durability.SYNC).toCompletableFuture()).toList());
  }

  FileRecord record() {
    return record;
  }

  Blocks blocks() {
    return blocks;
  }

  // ---- writing

  /**
   * Writes a range, which becomes durable with the next {@link #sync}.
   *
   * @throws StoreFailure ENOSPC, which leaves the range unchanged; or EIO, which leaves old or new
   *     bytes
   */
  public void write(long object, int offset, MemorySegment data) throws StoreFailure {
    if (data.byteSize() > 0) {
      pin();
      try {
        writer.write(object, offset, data);
      } finally {
        unpinIfClean();
      }
    }
  }

  /** Zeroes a range and frees the blocks that it covers; otherwise as {@link #write}. */
  public void punch(long object, int offset, int length) throws StoreFailure {
    pin();
    try {
      writer.punch(object, offset, length);
    } finally {
      unpinIfClean();
    }
  }

  /** Lets the blocks of a range read as EIO; otherwise as {@link #write}. */
  public void markLost(long object, int offset, int length) throws StoreFailure {
    writer.markLost(object, offset, length);
  }

  /**
   * Lets syncs of up to 64 KiB go wholly through the log, if the store {@linkplain
   * ObjectStore#stageSyncsWhen permits it}. The owner must then call {@link #destage} periodically
   * while the file {@link #hasStagedBlocks}.
   */
  public void allowStaging() {
    inlining.allowStaging();
  }

  /** Whether blocks wait in the index to be moved to a segment. */
  public boolean hasStagedBlocks() {
    return inlining.hasStaged();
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
    if (!isPinned && store.hasCopies()) {
      isPinned = true;
      store.allocations().pin(this);
    }
  }

  private void unpinIfClean() {
    if (isPinned && underWay == null && !isDirty()) {
      isPinned = false;
      store.allocations().release(this);
    }
  }

  // ---- commits

  /** Whether {@link #sync} would have anything to do. */
  public boolean needsSync(Durability durability) {
    return isDirty() || (durability == Durability.SYNC && store.syncer().isBehind());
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
      underWay = new Commit.Nothing();
      return durability == Durability.SYNC
          ? store.syncer().catchUp()
          : CompletableFuture.completedFuture(null);
    }
    // Replaced blocks may be freed only if no index that can survive a power loss references them.
    Durability possible = maps.hasReplaced() ? Durability.SYNC : durability;
    underWay = new Commit.Sync();
    IndexChange change = IndexChange.of(file, Optional.empty());
    Set<Integer> segments = takeUnsaved(change, record);
    if (durability != Durability.SYNC
        && change.puts().size() > Inlining.Limits.WITH_STAGING.ofSync()) {
      inlining
          .appended(); // scattered writes that the client does not sync gain nothing from the log
    }
    return store.syncer().submit(segments, change, false, possible);
  }

  /** Adds all writes since the last commit, and returns the segments to force. */
  private Set<Integer> takeUnsaved(IndexChange change, FileRecord after) {
    takenBelow = store.allocations().end();
    maps.beginCommit()
        .forEach(
            (object, map) -> {
              map.seal();
              change.put(object, map, after.countsEpochs());
            });
    inlining.beginCommit();
    note(change, after);
    return maps.unforced();
  }

  private CompletionStage<Void> nothingToCommit() {
    underWay = new Commit.Nothing();
    return CompletableFuture.completedFuture(null);
  }

  /** Whether the next truncate must wait until the pending ones are purged. */
  public boolean mustClearFirst() {
    return record.cuts().areMost();
  }

  /**
   * Starts a truncate, which also syncs the remaining data. It has no effect unless the epoch is
   * newer.
   *
   * @param sizeBytes the new size of the whole file; for an extending truncate the old size,
   *     because data beyond it was never part of the file
   * @throws StoreFailure if the last block cannot be read; no commit is started then
   */
  public CompletionStage<Void> truncate(int epoch, long sizeBytes, ReplicaLocation location)
      throws StoreFailure {
    requireNoCommit();
    if (epoch <= record.truncateEpoch()) {
      return nothingToCommit(); // that truncate is durable, or its epoch would not be known
    }
    if (writer.damage().isPresent()) {
      underWay = new Commit.Nothing();
      return CompletableFuture.failedFuture(writer.damage().get());
    }
    pin();
    try {
      return cutAt(epoch, sizeBytes, location);
    } finally {
      unpinIfClean();
    }
  }

  private CompletionStage<Void> cutAt(int epoch, long sizeBytes, ReplicaLocation location)
      throws StoreFailure {
    int objectSize = location.striping().objectSizeBytes();
    long lastObject = sizeBytes == 0 ? -1 : (sizeBytes - 1) / objectSize;
    int keptInLast = sizeBytes == 0 ? 0 : (int) (sizeBytes - lastObject * objectSize);
    FileRecord before =
        record.mayMissTruncates() && epoch - 1 > record.truncateEpoch()
            ? record.missingTruncates()
            : record;
    FileRecord after =
        store.losses().truncated(before.truncated(epoch, lastObject + 1), lastObject + 1);
    Runs freed = maps.replacedBlocks();
    Map<Long, BlockMap> changed = new HashMap<>(maps.dirty());
    if (lastObject >= 0 && keptInLast < objectSize) {
      BlockMap whole =
          before.equals(record) || maps.dirty().containsKey(lastObject)
              ? maps.peek(lastObject)
              : load(before, lastObject);
      if (!whole.isEmpty() || whole.isInDoubt()) {
        changed.put(lastObject, writer.cut(lastObject, whole, keptInLast, freed));
      }
    }
    return cut(after, lastObject, changed, freed);
  }

  /**
   * Starts to delete the file. A tombstone then rejects writes for {@link
   * ObjectStore#DELETION_KNOWN}.
   */
  public CompletionStage<Void> delete() throws StoreFailure {
    requireNoCommit();
    if (isDeleted()) {
      return nothingToCommit();
    }
    return cut(record.deleted(store.now()), -1, new HashMap<>(maps.dirty()), maps.replacedBlocks());
  }

  /**
   * Starts the commit of a truncate or delete.
   *
   * @param lastObject the last object to keep
   * @param changed the objects that differ from the index
   * @param freed the blocks that these objects no longer use
   */
  private CompletionStage<Void> cut(
      FileRecord after, long lastObject, Map<Long, BlockMap> changed, Runs freed)
      throws StoreFailure {
    IndexChange puts = IndexChange.of(file, Optional.empty());
    Cleared cleared = look(after, Long.MAX_VALUE, changed.keySet(), puts, freed);
    FileRecord last = cleared.isLast() ? after.cleared() : after;
    IndexChange change = puts.with(record, last);
    Set<Integer> segments = new HashSet<>();
    changed.forEach(
        (object, map) -> {
          if (object > lastObject) {
            map.addStoredTo(freed);
          }
          if (object > lastObject || map.isEmpty()) {
            change.delete(object, map);
          } else {
            map.segmentsToForce(maps.unforced(), segments);
            change.put(object, map, last.countsEpochs());
          }
        });
    note(change, last);
    underWay = new Commit.Cut(cleared, last);
    // The tombstone of a file without data need not be durable at once.
    boolean isIdle = last.isDeleted() && change.deletes().isEmpty() && freed.isEmpty();
    return store
        .syncer()
        .submit(segments, change, true, isIdle ? Durability.INTERVAL : Durability.SYNC);
  }

  /** Adds the deletion of one batch of truncated objects to a change. */
  private Cleared look(
      FileRecord cutting, long below, Set<Long> unsaved, IndexChange change, Runs freed)
      throws StoreFailure {
    List<ObjectIndex.Stored> found =
        store.index().last(file, cutting.cuts().first(), below, store.objectsAtOnce());
    for (ObjectIndex.Stored s : found) {
      if (!unsaved.contains(s.object()) && cutting.cuts().isGone(s.object(), s.map().begunIn())) {
        change.delete(s.object(), s.map());
        s.map().addStoredTo(freed);
      }
    }
    boolean isLast = found.size() < store.objectsAtOnce();
    return new Cleared(freed, isLast ? below : found.getLast().object(), isLast);
  }

  /** Whether truncated or deleted objects are still in the index. */
  public boolean isToBeCleared() {
    return !record.cuts().areNone();
  }

  /**
   * Starts to purge one batch of truncated objects. The last step also commits the objects that
   * replace truncated ones, or a crash would bring the old ones back.
   */
  public CompletionStage<Void> clear() throws StoreFailure {
    requireNoCommit();
    Runs freed = new Runs();
    IndexChange deletes = IndexChange.of(file, Optional.empty());
    Cleared cleared = look(record, uncleared, maps.dirty().keySet(), deletes, freed);
    if (!cleared.isLast()) {
      underWay = new Commit.Clear(cleared);
      return store.syncer().submit(Set.of(), deletes, true, Durability.SYNC);
    }
    if (writer.damage().isPresent()) {
      return CompletableFuture.failedFuture(writer.damage().get());
    }
    underWay = new Commit.Clear(cleared);
    IndexChange change = deletes.with(record, record.cleared());
    Set<Integer> segments = takeUnsaved(change, record.cleared());
    return store.syncer().submit(segments, change, true, Durability.SYNC);
  }

  /**
   * Whether the tombstone is half expired. If the file is still accessed, call {@link
   * #rememberDeletion}.
   */
  public boolean isDeletionOld() {
    return record.deletedAt().orElse(Long.MAX_VALUE)
        < store.now() - ObjectStore.DELETION_KNOWN.toSeconds() / 2;
  }

  /** Starts a commit that renews the tombstone. */
  public CompletionStage<Void> rememberDeletion() {
    requireNoCommit();
    FileRecord again = record.deletionSeen(store.now());
    underWay = new Commit.Cut(new Cleared(new Runs(), uncleared, false), again);
    IndexChange change = IndexChange.of(file, Optional.of(again));
    return store.syncer().submit(Set.of(), change, true, Durability.INTERVAL);
  }

  // ---- migration

  /** Starts a synced commit of the migration state, which leaves the data unchanged. */
  public CompletionStage<Void> reside(Residence next) {
    return reside(next, record.former());
  }

  /** Commits the migration state with at most {@link #MAX_FORMER} former owners. */
  public CompletionStage<Void> reside(Residence next, List<FormerOsd> former) {
    requireNoCommit();
    FileRecord after = record.residing(next, former);
    underWay = new Commit.Reside(after);
    IndexChange change = IndexChange.of(file, Optional.empty()).with(record, after);
    return store.syncer().submit(Set.of(), change, true, Durability.SYNC);
  }

  /**
   * Starts the commit that passes ownership to the target, which has all data, and removes the data
   * here.
   */
  public CompletionStage<Void> leaveTo(Residence.Gone where) throws StoreFailure {
    requireNoCommit();
    if (writer.damage().isPresent()) {
      throw writer.damage().get();
    }
    return cut(record.gone(where), -1, new HashMap<>(maps.dirty()), maps.replacedBlocks());
  }

  /** Whether the file has any object, including unsynced and unpurged ones. */
  public boolean hasObjects() throws StoreFailure {
    return isDirty() || !store.index().last(file, 0, Long.MAX_VALUE, 1).isEmpty();
  }

  /**
   * Starts the commit that makes this OSD a migration's target. The file must have no {@linkplain
   * #hasObjects objects}.
   */
  public CompletionStage<Void> receive(Residence.Comes from, int truncateEpoch)
      throws StoreFailure {
    requireNoCommit();
    FileRecord after = store.losses().truncated(FileRecord.coming(from, truncateEpoch), 0);
    return cut(after, -1, new HashMap<>(maps.dirty()), maps.replacedBlocks());
  }

  private void requireNoCommit() {
    if (underWay != null) {
      throw new IllegalStateException("a commit of file " + file + " is under way");
    }
  }

  private Commit ended() {
    Commit c = underWay;
    if (c == null) {
      throw new IllegalStateException("no commit of file " + file + " is under way");
    }
    underWay = null;
    return c;
  }

  /** Applies the commit in flight after it has succeeded. */
  public void committed() {
    switch (ended()) {
      case Commit.Nothing() -> {}
      case Commit.Sync() -> {
        saved();
        store.allocations().committedBelow(this, takenBelow);
      }
      case Commit.Cut(Cleared cleared, FileRecord after) -> {
        maps.forget();
        inlining.forget();
        writer.forgetDamage();
        record = after;
        uncleared = cleared.below();
        store.segments().freeCleared(file, cleared.freed(), cleared.isLast());
        if (after.isDeleted()) {
          var unused = inlining.takeStaged();
          store.sweep().deleted();
        }
      }
      case Commit.Clear(Cleared cleared) -> {
        saved();
        store.segments().freeCleared(file, cleared.freed(), cleared.isLast());
        uncleared = cleared.below();
        if (cleared.isLast()) {
          record = record.cleared();
        }
      }
      case Commit.Reside(FileRecord after) ->
          record = record.residing(after.residence(), after.former());
    }
    unpinIfClean();
  }

  private void saved() {
    store.segments().free(maps.committed());
    inlining.committed();
  }

  /** Handles a commit that the index has refused. Nothing has changed, and it can be retried. */
  public void notCommitted() {
    switch (ended()) {
      case Commit.Nothing n -> {}
      case Commit.Cut c -> {}
      case Commit.Reside r -> {}
      case Commit.Sync s -> unsaved();
      case Commit.Clear c -> unsaved();
    }
    unpinIfClean();
  }

  private void unsaved() {
    maps.notCommitted();
    inlining.notCommitted();
  }

  /**
   * Drops the unsynced data; the next incarnation tells writers so. This instance must not be used
   * afterwards. The blocks are freed at the next start, because it is unknown which of them the
   * index references.
   */
  public void abandon() {
    maps.abandon();
    inlining.forget();
    store.incarnations().lost(file);
  }

  /**
   * Releases the file. Uncommitted changes are {@linkplain #abandon abandoned}, or a later start
   * would regard them as durable.
   */
  public void leave() {
    if (!left) {
      left = true;
      var unused = inlining.takeStaged();
      if (underWay != null || isDirty()) {
        abandon();
      }
      if (isPinned) {
        store.syncer().afterCommitOf(file, () -> store.allocations().release(this));
      }
      store.left(file, record.isToBeKept());
    }
  }
}
