package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.Versioned;
import io.troupe.lsm.WriteBatch;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * The durable index of block maps and file records. {@link ObjectIndexKeys} defines the keys, and
 * {@link BlockMap}, {@link InlineBlockCodec} and {@link OsdFileLifecycleRecord} the values. A
 * file's {@link FileLastSyncRecord} is stored as the inline record of the pseudo-object {@link
 * #COMMIT_RECORD_OBJECT}. Thread-safe.
 */
final class ObjectIndex {
  /** No file has such an object. */
  static final long COMMIT_RECORD_OBJECT = -1;

  private final ObjectIndexRecordStore indexRecordStore;
  private final Index objects;
  private final Index inline;
  private final Index files;

  /**
   * A second copy of the records of files with a pending purge or migration. A repair rarely has to
   * discard both tables.
   */
  private final Index pendingWork;

  private final Index deleted;
  private final VersionIndex versions;
  private final ObjectIndexLossHistory indexLossHistory;
  private final DiskFaultReporter faults;

  /**
   * Incremented when a commit that stores an object ends, with any outcome, before its caller is
   * notified.
   */
  private final AtomicLong puts = new AtomicLong();

  ObjectIndex(
      ObjectIndexRecordStore indexRecordStore,
      ObjectIndexLossHistory indexLossHistory,
      DiskFaultReporter faults) {
    this.indexRecordStore = indexRecordStore;
    this.objects = indexRecordStore.index(ReferencedBlockIndex.OBJECTS);
    this.inline = indexRecordStore.index("osd.inline");
    this.files = indexRecordStore.index("osd.file");
    this.pendingWork = indexRecordStore.index("osd.cut");
    this.deleted = indexRecordStore.index("osd.deleted");
    this.versions = new VersionIndex(indexRecordStore);
    this.indexLossHistory = indexLossHistory;
    this.faults = faults;
  }

  /** Runs a read of the preserved versions, and reports its failure like that of any other read. */
  <T> T readVersions(FileId file, Function<VersionIndex, T> read) throws ObjectStoreException {
    try {
      return read.apply(versions);
    } catch (StoreException e) {
      throw unreadable(file, e);
    }
  }

  VersionIndex versions() {
    return versions;
  }

  /** An object as the index has it, without its inline blocks. */
  record IndexedObject(long object, BlockMap map) {}

  /** Whether the index has no object and no file record. */
  static boolean isEmpty(ObjectIndexRecordStore indexRecordStore) {
    for (String name : List.of("osd.object", "osd.file")) {
      try (Cursor c = indexRecordStore.cursor(indexRecordStore.index(name), KeyRange.all())) {
        if (c.next()) {
          return false;
        }
      }
    }
    return true;
  }

  /** Scans all objects for the highest inodes. */
  static InodeHighWaterMarks files(ObjectIndexRecordStore indexRecordStore) {
    InodeHighWaterMarks marks = new InodeHighWaterMarks();
    try (Cursor c = indexRecordStore.cursor(indexRecordStore.index("osd.object"), KeyRange.all())) {
      while (c.next()) {
        FileId file = ObjectIndexKeys.fileIn(c.key());
        marks.raise(file.partition(), file.inode());
      }
    }
    return marks;
  }

  /** Returns a file's record, without the claims that a later loss has invalidated. */
  OsdFileLifecycleRecord file(FileId file) throws ObjectStoreException {
    try {
      byte[] key = ObjectIndexKeys.file(file);
      Optional<Versioned> found =
          newest(
              indexRecordStore.getVersioned(files, key),
              indexRecordStore.getVersioned(pendingWork, key));
      if (found.isEmpty()) {
        DeletedFileBitmap neighbours = tombstonesOf(file);
        if (neighbours.has(file)) {
          return OsdFileLifecycleRecord.fromTombstone(neighbours.lastSecond());
        }
      }
      OsdFileLifecycleRecord r =
          found
              .map(f -> OsdFileLifecycleRecord.decode(f.value()))
              .orElse(OsdFileLifecycleRecord.NEW);
      if (indexLossHistory.isEmpty()
          || indexLossHistory.allPrecede(found.map(Versioned::sequence).orElse(0L))) {
        return r;
      }
      return r.withoutIntactFrom()
          .mayMissTruncates(r.mayMissTruncates() || indexLossHistory.mayMissTruncatesOf(file));
    } catch (StoreException e) {
      throw unreadable(file, e);
    }
  }

  /**
   * The record of a file's last commit.
   *
   * @param isLast the index cannot have lost a later one
   */
  record LastCommit(Optional<FileLastSyncRecord> commitRecord, boolean isLast) {}

  LastCommit commitRecord(FileId file) throws ObjectStoreException {
    try {
      Optional<Versioned> found =
          indexRecordStore.getVersioned(inline, ObjectIndexKeys.object(file, COMMIT_RECORD_OBJECT));
      return new LastCommit(
          found.map(Versioned::value).map(FileLastSyncRecord::decode),
          indexLossHistory.isEmpty()
              || indexLossHistory.allPrecede(found.map(Versioned::sequence).orElse(0L)));
    } catch (StoreException e) {
      throw unreadable(file, e);
    }
  }

  private static Optional<Versioned> newest(Optional<Versioned> one, Optional<Versioned> other) {
    return other.isPresent() && (one.isEmpty() || one.get().sequence() < other.get().sequence())
        ? other
        : one;
  }

  /**
   * Loads an object's map with its inline blocks, or returns empty if there is none. The map is
   * flagged if the index may have lost part of it.
   *
   * @param record the file's record
   * @throws ObjectStoreException EIO if the index cannot be read
   */
  Optional<BlockMap> load(FileId file, OsdFileLifecycleRecord record, long object)
      throws ObjectStoreException {
    try {
      byte[] key = ObjectIndexKeys.object(file, object);
      if (!indexLossHistory.isEmpty()) {
        Optional<Versioned> found = indexRecordStore.getVersioned(objects, key);
        Optional<ObjectStoreException> possibleLoss =
            indexLossHistory.possibleLossOf(
                file, record, object, found.map(Versioned::sequence).orElse(0L));
        if (possibleLoss.isPresent()) {
          BlockMap map =
              found.map(f -> BlockMap.decode(f.value())).orElseGet(() -> BlockMap.create(0));
          if (record.missesTruncates()) {
            return Optional.of(
                BlockMap.createReplacing(
                    map.withPossibleLoss(possibleLoss), record.truncateEpoch()));
          }
          map.markInlineLost();
          return Optional.of(map.withPossibleLoss(possibleLoss));
        }
      }
      Optional<BlockMap> map = indexRecordStore.get(objects, key).map(BlockMap::decode);
      map.ifPresent(m -> loadInline(key, m));
      return map;
    } catch (StoreException e) {
      throw unreadable(file, e);
    }
  }

  /** As {@link #load}, but a missing or truncated object yields the map of a new one. */
  BlockMap loadVisible(FileId file, OsdFileLifecycleRecord fileRecord, long object)
      throws ObjectStoreException {
    Optional<BlockMap> found = load(file, fileRecord, object);
    if (found.isEmpty()) {
      return BlockMap.create(fileRecord.truncateEpoch());
    }
    return fileRecord.pendingTruncates().isTruncated(object, found.get().creationEpoch())
        ? BlockMap.createReplacing(found.get(), fileRecord.truncateEpoch())
        : found.get();
  }

  private void loadInline(byte[] key, BlockMap map) {
    if (map.isStaged()) {
      map.stagedRecords().stream()
          .forEach(
              b ->
                  indexRecordStore.get(inline, ObjectIndexKeys.block(key, b)).ifPresent(map::with));
    } else if (map.mayHaveInlineRecord()) {
      indexRecordStore.get(inline, key).ifPresent(map::with);
    }
  }

  /**
   * Whether an object's inline blocks exist and match their checksums. Tolerates concurrent
   * changes.
   */
  boolean verifyInline(byte[] key) {
    for (Optional<Versioned> now = indexRecordStore.getVersioned(objects, key); ; ) {
      if (now.isEmpty() || isInlineIntact(key, now.get())) {
        return true;
      }
      Optional<Versioned> then = indexRecordStore.getVersioned(objects, key);
      if (then.isPresent() && then.get().sequence() == now.get().sequence()) {
        return false;
      }
      now = then;
    }
  }

  private boolean isInlineIntact(byte[] key, Versioned record) {
    BlockMap map = BlockMap.decode(record.value());
    loadInline(key, map);
    for (int b = 0; b < map.blocks(); b++) {
      int checksum = map.isInline(b) ? map.checksum(b) : 0;
      if (map.isInline(b)
          && map.inlineBytes(b).filter(i -> ChecksummedBlockIo.checksum(i) == checksum).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  /** Returns the last objects of a range in descending order, up to a limit. */
  List<IndexedObject> last(FileId file, long from, long below, int limit)
      throws ObjectStoreException {
    List<IndexedObject> found = new ArrayList<>();
    if (from >= below) {
      return found;
    }
    try (Cursor c =
        indexRecordStore.cursorReverse(objects, ObjectIndexKeys.objects(file, from, below))) {
      while (found.size() < limit && c.next()) {
        found.add(new IndexedObject(ObjectIndexKeys.objectIn(c.key()), BlockMap.decode(c.value())));
      }
    } catch (StoreException e) {
      throw unreadable(file, e);
    }
    return found;
  }

  /** Returns the objects from the given one on in ascending order, up to a limit. */
  List<IndexedObject> first(FileId file, long from, int limit) throws ObjectStoreException {
    List<IndexedObject> found = new ArrayList<>();
    try (Cursor c =
        indexRecordStore.cursor(objects, ObjectIndexKeys.objects(file, from, Long.MAX_VALUE))) {
      while (found.size() < limit && c.next()) {
        found.add(new IndexedObject(ObjectIndexKeys.objectIn(c.key()), BlockMap.decode(c.value())));
      }
    } catch (StoreException e) {
      throw unreadable(file, e);
    }
    return found;
  }

  private ObjectStoreException unreadable(FileId file, StoreException e) {
    String cause = String.valueOf(e.getMessage());
    faults.reportFault(cause, "the object index cannot be read: " + cause);
    return new ObjectStoreException(
        ObjectStoreException.errnoOf(e),
        "the object index of file " + file + " cannot be read: " + e.getMessage(),
        e);
  }

  /** Returns a counter that changes before any newly stored object is acknowledged. */
  long puts() {
    return puts.get();
  }

  /** Returns a snapshot cursor over all objects. It pins their tables until it is closed. */
  Cursor allObjects() {
    return indexRecordStore.cursor(objects, KeyRange.all());
  }

  /** Returns a snapshot cursor over the objects from a key on. */
  Cursor objectsFrom(byte[] key) {
    return indexRecordStore.cursor(objects, KeyRange.from(key));
  }

  /** Returns a snapshot cursor over the file records from a key on. */
  Cursor filesFrom(byte[] key) {
    return indexRecordStore.cursor(files, KeyRange.from(key));
  }

  /** Returns a snapshot cursor over the records with pending work, from a key on. */
  Cursor pendingWorkFrom(byte[] key) {
    return indexRecordStore.cursor(pendingWork, KeyRange.from(key));
  }

  /** Whether any migrating file still {@linkplain MigrationState#isNeeded needs} this OSD. */
  boolean needsRecords() {
    try (Cursor records = pendingWorkFrom(new byte[0])) {
      while (records.next()) {
        if (OsdFileLifecycleRecord.decode(records.value()).migrationState().isNeeded()) {
          return true;
        }
      }
    }
    return false;
  }

  private DeletedFileBitmap tombstonesOf(FileId file) {
    return indexRecordStore
        .get(deleted, ObjectIndexKeys.tombstoneGroup(file))
        .map(DeletedFileBitmap::decode)
        .orElseGet(DeletedFileBitmap::none);
  }

  /** Returns a snapshot cursor over the {@link DeletedFileBitmap} records from a key on. */
  Cursor tombstonesFrom(byte[] key) {
    return indexRecordStore.cursor(deleted, KeyRange.from(key));
  }

  /**
   * Compacts the records of deleted and purged files into bitmaps. Calls must not overlap.
   *
   * @param seconds the deletion time of each file
   */
  CompletionStage<Long> compactTombstones(Map<FileId, Long> seconds) {
    WriteBatch batch = new WriteBatch();
    Map<FileId, DeletedFileBitmap> changed = new HashMap<>();
    seconds.forEach(
        (file, second) -> {
          changed.compute(
              DeletedFileBitmap.firstInGroup(file),
              (first, known) -> (known == null ? tombstonesOf(file) : known).plus(file, second));
          batch.delete(files, ObjectIndexKeys.file(file));
        });
    changed.forEach(
        (first, all) -> batch.put(deleted, ObjectIndexKeys.tombstoneGroup(first), all.encode()));
    return indexRecordStore.commit(batch.reclaiming(), Durability.INTERVAL);
  }

  CompletionStage<Long> expireTombstones(List<byte[]> deletedKeys) {
    WriteBatch batch = new WriteBatch();
    deletedKeys.forEach(key -> batch.delete(deleted, key));
    return indexRecordStore.commit(batch.reclaiming(), Durability.INTERVAL);
  }

  private void put(
      WriteBatch batch, byte[] key, OsdFileLifecycleRecord record, boolean endsPendingWork) {
    byte[] value = record.encode();
    batch.put(files, key, value);
    if (record.hasPendingWork()) {
      batch.put(pendingWork, key, value);
    } else if (endsPendingWork) {
      batch.delete(pendingWork, key);
    }
  }

  /**
   * Returns the size limit of a commit, beyond which it might never fit. Only a single file's
   * changes may exceed it.
   */
  long maxBatchBytes() {
    return indexRecordStore.maxBatchBytes();
  }

  /**
   * Commits changes atomically.
   *
   * @param batch holds further records of the same commit
   * @param reclaims the changes free more space than they use, so a full disk must accept them
   * @param durability the guarantee on completion
   * @return see {@link ObjectIndexRecordStore#commit}
   */
  CompletionStage<Long> commit(
      WriteBatch batch,
      List<PerFileObjectIndexUpdate> changes,
      boolean reclaims,
      Durability durability) {
    for (PerFileObjectIndexUpdate c : changes) {
      c.puts().forEach((o, v) -> batch.put(objects, ObjectIndexKeys.object(c.file(), o), v));
      c.inlinePuts().forEach((o, v) -> batch.put(inline, ObjectIndexKeys.object(c.file(), o), v));
      c.inlineDeletes().forEach(o -> batch.delete(inline, ObjectIndexKeys.object(c.file(), o)));
      for (PerFileObjectIndexUpdate.StagedBlock b : c.staged()) {
        byte[] key = ObjectIndexKeys.block(ObjectIndexKeys.object(c.file(), b.object()), b.block());
        b.value().ifPresentOrElse(v -> batch.put(inline, key, v), () -> batch.delete(inline, key));
      }
      c.deletes().forEach(o -> batch.delete(objects, ObjectIndexKeys.object(c.file(), o)));
      c.versions().forEach(v -> versions.addTo(batch, c.file(), v));
      c.record().ifPresent(r -> put(batch, ObjectIndexKeys.file(c.file()), r, c.endsPendingWork()));
    }
    if (reclaims) {
      batch.reclaiming();
    }
    CompletionStage<Long> done = indexRecordStore.commit(batch, durability);
    return changes.stream()
            .allMatch(c -> c.puts().isEmpty() && c.versions().isEmpty() && !c.isNeeded())
        ? done
        : done.whenComplete((sequence, failure) -> puts.incrementAndGet());
  }
}
