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
 * One file's objects on this OSD: how they are written, and made durable. What there is of them is
 * its {@link Content}. For one thread at a time, but for {@link Extract#read}: reads may run beside
 * each other, not beside a write, a truncate or a delete.
 *
 * <p>One commit at a time: {@link #sync}, {@link #truncate}, {@link #delete} and {@link #clear}
 * begin one; when its stage has completed, its owner calls {@link #committed} or {@link
 * #notCommitted}, or after any other failure, when nobody knows what is on the disk, {@link
 * #abandon}. While a sync runs, reads and writes go on, and reads while something is cleared. While
 * a truncate or a delete runs nothing does: its effect shows with {@link #committed}, and not
 * before.
 *
 * <p>A truncate or a delete is done, and durable, with one commit of bounded size, however large
 * the file. The objects that it cut off count as gone from then on ({@link Cuts}), and {@link
 * #clear} takes them out of the index, the last ones first, some at a time; after a crash it goes
 * on.
 */
public final class FileObjects {
  /** So many OSDs are remembered that had a file's content before. */
  public static final int MAX_FORMER = FileRecord.MAX_FORMER;

  /** What is to be done at the end of the commit under way. */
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
   * Objects that go from the index.
   *
   * @param freed what they held
   * @param below what lies behind has been looked through
   * @param isLast nothing that was cut off is left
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

  /** Up to where {@link #clear} has come. */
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
   * What was written under the same number and not synced is still there; see {@link Incarnations}.
   */
  public long incarnation() {
    return incarnation;
  }

  /** Whether clients may have writes to make again though the OSD goes on. */
  public boolean hasLostWrites() {
    return store.incarnations().hasLost(file);
  }

  /** Counts the writes of all files. */
  public Ranking ranking() {
    return store.ranking();
  }

  /** What the owner before this one has noted with its last commit. */
  public Optional<byte[]> note() {
    return noted.note().map(CommitNote::ofOwner);
  }

  /** Includes writes whose commit is still to come. */
  public SyncedEnd syncedEnd() {
    return syncedEnd;
  }

  /** Records the end of a write, for the commit that makes the write durable. */
  public void extendSyncedEnd(SyncedEnd ofWrite) {
    syncedEnd = syncedEnd.and(ofWrite);
  }

  /** Whether the index has lost no later one. */
  public boolean isLastNote() {
    return noted.isLast();
  }

  /**
   * With each commit of what was written this is noted, too, or neither.
   *
   * @param now asked for when a commit begins: of all that was written until then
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

  /** No write must follow: whoever still has the file open writes for nobody. */
  public boolean isDeleted() {
    return record.isDeleted();
  }

  /** Whose the content is. */
  public Residence residence() {
    return record.residence();
  }

  /** Who had the content before, the last one first. */
  public List<FormerOsd> former() {
    return record.former();
  }

  /**
   * Refuses who knows of a truncate that this store has lost, together with what came after it.
   *
   * @throws StoreFailure EIO
   */
  public void requireKnown(int truncateEpoch) throws StoreFailure {
    if (record.mayMissTruncates() && truncateEpoch > record.truncateEpoch()) {
      throw new StoreFailure(
          Errno.EIO,
          "file "
              + file
              + " was truncated, which the object index does not know; it can be removed, or"
              + " truncated to nothing and written anew");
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

  /** What there is of it, synced or not. */
  public Content content() {
    return content;
  }

  /** See {@link FileCheck}; by any thread. */
  public ReplicaExtents check(long first) throws StoreFailure {
    return new FileCheck(store, file).from(first);
  }

  /** Deletes other files of the same volume, see {@link Deletions#of}; by any thread. */
  public CompletionStage<List<Long>> deleteOthers(List<Long> inodes) {
    return store
        .delete(inodes.stream().map(inode -> new FileId(file.volume(), inode)).toList())
        .thenApply(deleted -> deleted.stream().map(FileId::inode).toList());
  }

  /**
   * Opens another file of the store exclusively, until it is {@linkplain #leave left}; by any
   * thread.
   *
   * @return empty if that file has an owner or a commit under way
   */
  public Optional<FileObjects> openOther(FileId other) throws StoreFailure {
    return store.openAlone(other);
  }

  /**
   * Begins a {@link #sync} to stable storage of each of these files of the store. They share one
   * force of their segments and, as far as it has room, one commit. By the thread that owns them.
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
   * Writes a range; not durable before the next {@link #sync}.
   *
   * @throws StoreFailure ENOSPC, and the range is as it was; or EIO, and it holds old or new bytes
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

  /**
   * Lets a range read as zeros, and gives back what blocks it covers; otherwise as {@link #write}.
   */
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
   * Moves the staged blocks to segments. The content stays the same, but this counts as a write: no
   * read may run beside it, and the next {@link #sync} commits it.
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
   * Begins to make everything written so far durable. Blocks that were written before the call are
   * not overwritten in place any more, so that further writes may go on at once.
   *
   * @param durability {@link Durability#INTERVAL} where it suffices that the end of the process
   *     takes nothing any more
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
    // Blocks are free when no index that may be found after a loss of power refers to them.
    Durability possible = maps.hasReplaced() ? Durability.SYNC : durability;
    underWay = new Commit.Sync();
    IndexChange change = IndexChange.of(file, Optional.empty());
    Set<Integer> segments = takeUnsaved(change, record);
    if (durability != Durability.SYNC
        && change.puts().size() > Inlining.Limits.WITH_STAGING.ofSync()) {
      inlining
          .appended(); // a stream of scattered writes that nobody syncs gains nothing from the log
    }
    return store.syncer().submit(segments, change, false, possible);
  }

  /** Adds all that was written since the last commit; returns the segments that it lies in. */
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

  /** Whether so many truncates are not cleared yet that the next one has to wait for that. */
  public boolean mustClearFirst() {
    return record.cuts().areMost();
  }

  /**
   * Begins to cut what lies behind an end; makes the rest durable, too. An epoch that is not newer
   * changes nothing.
   *
   * @param sizeBytes of the whole file; where a truncate makes it longer, what it was before: what
   *     lies behind that was never part of the file
   * @throws StoreFailure if the last block cannot be read; nothing is begun then
   */
  public CompletionStage<Void> truncate(int epoch, long sizeBytes, ReplicaLocation location)
      throws StoreFailure {
    requireNoCommit();
    if (epoch <= record.truncateEpoch()) {
      return nothingToCommit(); // that cut is durable, or the epoch would not be known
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
   * Begins to remove everything. Nothing is taken of the file from then on: that is remembered for
   * {@link ObjectStore#DELETION_KNOWN}.
   */
  public CompletionStage<Void> delete() throws StoreFailure {
    requireNoCommit();
    if (isDeleted()) {
      return nothingToCommit();
    }
    return cut(record.deleted(store.now()), -1, new HashMap<>(maps.dirty()), maps.replacedBlocks());
  }

  /**
   * The commit that a truncate or a delete consists of.
   *
   * @param lastObject those behind it go
   * @param changed objects that the index does not know as they are
   * @param freed blocks that they do not hold any more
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
    // Where nothing was it suffices that late writes are refused sooner or later.
    boolean isIdle = last.isDeleted() && change.deletes().isEmpty() && freed.isEmpty();
    return store
        .syncer()
        .submit(segments, change, true, isIdle ? Durability.INTERVAL : Durability.SYNC);
  }

  /** Takes some of the objects that were cut off out of the index. */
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

  /** Whether objects that were cut off are still in the index. */
  public boolean isToBeCleared() {
    return !record.cuts().areNone();
  }

  /**
   * Begins to take some objects out of the index that were cut off. The last step makes durable,
   * too, what was written in their place: their like would come back with a crash.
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
   * Whether the deletion is about to be forgotten, though somebody still asks for the file; {@link
   * #rememberDeletion} then.
   */
  public boolean isDeletionOld() {
    return record.deletedAt().orElse(Long.MAX_VALUE)
        < store.now() - ObjectStore.DELETION_KNOWN.toSeconds() / 2;
  }

  /** Begins to let the deletion count from now on. */
  public CompletionStage<Void> rememberDeletion() {
    requireNoCommit();
    FileRecord again = record.deletionSeen(store.now());
    underWay = new Commit.Cut(new Cleared(new Runs(), uncleared, false), again);
    IndexChange change = IndexChange.of(file, Optional.of(again));
    return store.syncer().submit(Set.of(), change, true, Durability.INTERVAL);
  }

  // ---- moves from one OSD to another

  /** Begins to note whose the content is, and leaves that as it is; for the disk. */
  public CompletionStage<Void> reside(Residence next) {
    return reside(next, record.former());
  }

  /** The same of content that others had before: at most {@link #MAX_FORMER}. */
  public CompletionStage<Void> reside(Residence next, List<FormerOsd> former) {
    requireNoCommit();
    FileRecord after = record.residing(next, former);
    underWay = new Commit.Reside(after);
    IndexChange change = IndexChange.of(file, Optional.empty()).with(record, after);
    return store.syncer().submit(Set.of(), change, true, Durability.SYNC);
  }

  /**
   * Begins to leave the content to another OSD, which has all of it: with this commit that one
   * serves, and nothing is left here.
   */
  public CompletionStage<Void> leaveTo(Residence.Gone where) throws StoreFailure {
    requireNoCommit();
    if (writer.damage().isPresent()) {
      throw writer.damage().get();
    }
    return cut(record.gone(where), -1, new HashMap<>(maps.dirty()), maps.replacedBlocks());
  }

  /** Whether there is anything, synced or not, or left to be cleared. */
  public boolean hasObjects() throws StoreFailure {
    return isDirty() || !store.index().last(file, 0, Long.MAX_VALUE, 1).isEmpty();
  }

  /** Begins to take a copy in, where {@linkplain #hasObjects nothing} is. */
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

  /** The commit under way is done. */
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

  /** The index has refused the commit under way: it has changed nothing, and can be tried again. */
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
   * What was not synced is given up: who wrote it learns of that by the next incarnation. This
   * object is not to be used any more. The space is free after the next start: it is not known
   * which of it the index refers to.
   */
  public void abandon() {
    maps.abandon();
    inlining.forget();
    store.incarnations().lost(file);
  }

  /**
   * The owner is done with it. What is unsaved then is {@linkplain #abandon abandoned}, or a later
   * start would take it for durable.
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
