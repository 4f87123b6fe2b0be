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

/**
 * The durable index of block maps and file records. {@link ObjectKeys} defines the keys, and {@link
 * BlockMap}, {@link InlineBlocks} and {@link FileRecord} the values. A file's {@link CommitNote} is
 * stored as the inline record of the pseudo-object {@link #NOTE}. Thread-safe.
 */
final class ObjectIndex {
  /** No file has such an object. */
  static final long NOTE = -1;

  private final Records records;
  private final Index objects;
  private final Index inline;
  private final Index files;

  /**
   * A second copy of the records of files with a pending purge or migration. A repair rarely has to
   * discard both tables.
   */
  private final Index cuts;

  private final Index deleted;
  private final Losses losses;
  private final DiskFaults faults;

  /**
   * Incremented when a commit that stores an object ends, with any outcome, before its caller is
   * notified.
   */
  private final AtomicLong puts = new AtomicLong();

  ObjectIndex(Records records, Losses losses, DiskFaults faults) {
    this.records = records;
    this.objects = records.index(BlockIndex.OBJECTS);
    this.inline = records.index("osd.inline");
    this.files = records.index("osd.file");
    this.cuts = records.index("osd.cut");
    this.deleted = records.index("osd.deleted");
    this.losses = losses;
    this.faults = faults;
  }

  /** An object as the index has it, without its inline blocks. */
  record Stored(long object, BlockMap map) {}

  /** Whether the index has no object and no file record. */
  static boolean isEmpty(Records records) {
    for (String name : List.of("osd.object", "osd.file")) {
      try (Cursor c = records.cursor(records.index(name), KeyRange.all())) {
        if (c.next()) {
          return false;
        }
      }
    }
    return true;
  }

  /** Scans all objects for the highest inodes. */
  static Marks files(Records records) {
    Marks marks = new Marks();
    try (Cursor c = records.cursor(records.index("osd.object"), KeyRange.all())) {
      while (c.next()) {
        FileId file = ObjectKeys.fileIn(c.key());
        marks.raise(file.partition(), file.inode());
      }
    }
    return marks;
  }

  /** Returns a file's record, without the claims that a later loss has invalidated. */
  FileRecord file(FileId file) throws StoreFailure {
    try {
      byte[] key = ObjectKeys.file(file);
      Optional<Versioned> found =
          newest(records.getVersioned(files, key), records.getVersioned(cuts, key));
      if (found.isEmpty()) {
        DeletedFiles neighbours = deletedBeside(file);
        if (neighbours.has(file)) {
          return FileRecord.deletedLongAgo(neighbours.lastSecond());
        }
      }
      FileRecord r = found.map(f -> FileRecord.decode(f.value())).orElse(FileRecord.NEW);
      if (losses.areNone() || losses.areBefore(found.map(Versioned::sequence).orElse(0L))) {
        return r;
      }
      return r.withoutWholeFrom()
          .mayMissTruncates(r.mayMissTruncates() || losses.mayMissTruncatesOf(file));
    } catch (StoreException e) {
      throw unreadable(file, e);
    }
  }

  /**
   * The record of a file's last commit.
   *
   * @param isLast the index cannot have lost a later one
   */
  record Noted(Optional<CommitNote> note, boolean isLast) {}

  Noted note(FileId file) throws StoreFailure {
    try {
      Optional<Versioned> found = records.getVersioned(inline, ObjectKeys.object(file, NOTE));
      return new Noted(
          found.map(Versioned::value).map(CommitNote::decode),
          losses.areNone() || losses.areBefore(found.map(Versioned::sequence).orElse(0L)));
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
   * @throws StoreFailure EIO if the index cannot be read
   */
  Optional<BlockMap> load(FileId file, FileRecord record, long object) throws StoreFailure {
    try {
      byte[] key = ObjectKeys.object(file, object);
      if (!losses.areNone()) {
        Optional<Versioned> found = records.getVersioned(objects, key);
        Optional<StoreFailure> doubt =
            losses.doubt(file, record, object, found.map(Versioned::sequence).orElse(0L));
        if (doubt.isPresent()) {
          BlockMap map =
              found.map(f -> BlockMap.decode(f.value())).orElseGet(() -> BlockMap.begin(0));
          if (record.missesTruncates()) {
            return Optional.of(BlockMap.beginOver(map.doubt(doubt), record.truncateEpoch()));
          }
          map.loseInline();
          return Optional.of(map.doubt(doubt));
        }
      }
      Optional<BlockMap> map = records.get(objects, key).map(BlockMap::decode);
      map.ifPresent(m -> loadInline(key, m));
      return map;
    } catch (StoreException e) {
      throw unreadable(file, e);
    }
  }

  private void loadInline(byte[] key, BlockMap map) {
    if (map.isStaged()) {
      map.stagedRecords().stream()
          .forEach(b -> records.get(inline, ObjectKeys.block(key, b)).ifPresent(map::with));
    } else if (map.mayHaveInlineRecord()) {
      records.get(inline, key).ifPresent(map::with);
    }
  }

  /**
   * Whether an object's inline blocks exist and match their checksums. Tolerates concurrent
   * changes.
   */
  boolean hasInlineOf(byte[] key) {
    for (Optional<Versioned> now = records.getVersioned(objects, key); ; ) {
      if (now.isEmpty() || isInlineRight(key, now.get())) {
        return true;
      }
      Optional<Versioned> then = records.getVersioned(objects, key);
      if (then.isPresent() && then.get().sequence() == now.get().sequence()) {
        return false;
      }
      now = then;
    }
  }

  private boolean isInlineRight(byte[] key, Versioned record) {
    BlockMap map = BlockMap.decode(record.value());
    loadInline(key, map);
    for (int b = 0; b < map.blocks(); b++) {
      int checksum = map.isInline(b) ? map.checksum(b) : 0;
      if (map.isInline(b)
          && map.inlineBytes(b).filter(i -> Blocks.checksum(i) == checksum).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  /** Returns the last objects of a range in descending order, up to a limit. */
  List<Stored> last(FileId file, long from, long below, int most) throws StoreFailure {
    List<Stored> found = new ArrayList<>();
    if (from >= below) {
      return found;
    }
    try (Cursor c = records.cursorReverse(objects, ObjectKeys.objects(file, from, below))) {
      while (found.size() < most && c.next()) {
        found.add(new Stored(ObjectKeys.objectIn(c.key()), BlockMap.decode(c.value())));
      }
    } catch (StoreException e) {
      throw unreadable(file, e);
    }
    return found;
  }

  /** Returns the objects from the given one on in ascending order, up to a limit. */
  List<Stored> first(FileId file, long from, int most) throws StoreFailure {
    List<Stored> found = new ArrayList<>();
    try (Cursor c = records.cursor(objects, ObjectKeys.objects(file, from, Long.MAX_VALUE))) {
      while (found.size() < most && c.next()) {
        found.add(new Stored(ObjectKeys.objectIn(c.key()), BlockMap.decode(c.value())));
      }
    } catch (StoreException e) {
      throw unreadable(file, e);
    }
    return found;
  }

  private StoreFailure unreadable(FileId file, StoreException e) {
    String cause = String.valueOf(e.getMessage());
    faults.tell(cause, "the object index cannot be read: " + cause);
    return new StoreFailure(
        StoreFailure.errnoOf(e),
        "the object index of file " + file + " cannot be read: " + e.getMessage(),
        e);
  }

  /** Returns a counter that changes before any newly stored object is acknowledged. */
  long puts() {
    return puts.get();
  }

  /** Returns a snapshot cursor over all objects. It pins their tables until it is closed. */
  Cursor allObjects() {
    return records.cursor(objects, KeyRange.all());
  }

  /** Returns a snapshot cursor over the objects from a key on. */
  Cursor objectsFrom(byte[] key) {
    return records.cursor(objects, KeyRange.from(key));
  }

  /** Returns a snapshot cursor over the file records from a key on. */
  Cursor filesBehind(byte[] key) {
    return records.cursor(files, KeyRange.from(key));
  }

  /** Returns a snapshot cursor over the records with pending work, from a key on. */
  Cursor cutsBehind(byte[] key) {
    return records.cursor(cuts, KeyRange.from(key));
  }

  /** Whether any migrating file still {@linkplain Residence#isNeeded needs} this OSD. */
  boolean needsRecords() {
    try (Cursor records = cutsBehind(new byte[0])) {
      while (records.next()) {
        if (FileRecord.decode(records.value()).residence().isNeeded()) {
          return true;
        }
      }
    }
    return false;
  }

  private DeletedFiles deletedBeside(FileId file) {
    return records
        .get(deleted, ObjectKeys.neighbours(file))
        .map(DeletedFiles::decode)
        .orElseGet(DeletedFiles::none);
  }

  /** Returns a snapshot cursor over the {@link DeletedFiles} records from a key on. */
  Cursor deletedBehind(byte[] key) {
    return records.cursor(deleted, KeyRange.from(key));
  }

  /**
   * Compacts the records of deleted and purged files into bitmaps. Calls must not overlap.
   *
   * @param seconds the deletion time of each file
   */
  CompletionStage<Long> putTogether(Map<FileId, Long> seconds) {
    WriteBatch batch = new WriteBatch();
    Map<FileId, DeletedFiles> changed = new HashMap<>();
    seconds.forEach(
        (file, second) -> {
          changed.compute(
              DeletedFiles.firstBeside(file),
              (first, known) -> (known == null ? deletedBeside(file) : known).and(file, second));
          batch.delete(files, ObjectKeys.file(file));
        });
    changed.forEach((first, all) -> batch.put(deleted, ObjectKeys.neighbours(first), all.encode()));
    return records.commit(batch.reclaiming(), Durability.INTERVAL);
  }

  CompletionStage<Long> forget(List<byte[]> deletedKeys) {
    WriteBatch batch = new WriteBatch();
    deletedKeys.forEach(key -> batch.delete(deleted, key));
    return records.commit(batch.reclaiming(), Durability.INTERVAL);
  }

  private void put(WriteBatch batch, byte[] key, FileRecord record, boolean endsCuts) {
    byte[] value = record.encode();
    batch.put(files, key, value);
    if (record.isToBeKept()) {
      batch.put(cuts, key, value);
    } else if (endsCuts) {
      batch.delete(cuts, key);
    }
  }

  /**
   * Returns the size limit of a commit, beyond which it might never fit. Only a single file's
   * changes may exceed it.
   */
  long mostBytes() {
    return records.mostBytes();
  }

  /**
   * Commits changes atomically.
   *
   * @param reclaims the changes free more space than they use, so a full disk must accept them
   * @param durability the guarantee on completion
   * @return see {@link Records#commit}
   */
  CompletionStage<Long> commit(List<IndexChange> changes, boolean reclaims, Durability durability) {
    WriteBatch batch = new WriteBatch();
    for (IndexChange c : changes) {
      c.puts().forEach((o, v) -> batch.put(objects, ObjectKeys.object(c.file(), o), v));
      c.inlinePuts().forEach((o, v) -> batch.put(inline, ObjectKeys.object(c.file(), o), v));
      c.inlineDeletes().forEach(o -> batch.delete(inline, ObjectKeys.object(c.file(), o)));
      for (IndexChange.StagedBlock b : c.staged()) {
        byte[] key = ObjectKeys.block(ObjectKeys.object(c.file(), b.object()), b.block());
        b.value().ifPresentOrElse(v -> batch.put(inline, key, v), () -> batch.delete(inline, key));
      }
      c.deletes().forEach(o -> batch.delete(objects, ObjectKeys.object(c.file(), o)));
      c.record().ifPresent(r -> put(batch, ObjectKeys.file(c.file()), r, c.endsCuts()));
    }
    if (reclaims) {
      batch.reclaiming();
    }
    CompletionStage<Long> done = records.commit(batch, durability);
    return changes.stream().allMatch(c -> c.puts().isEmpty() && !c.isNeeded())
        ? done
        : done.whenComplete((sequence, failure) -> puts.incrementAndGet());
  }
}
