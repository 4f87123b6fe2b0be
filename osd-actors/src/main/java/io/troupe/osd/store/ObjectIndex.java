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
 * The durable index: where each object's blocks lie, and what is known of each file. Keys by {@link
 * ObjectKeys}, values by {@link BlockMap}, {@link InlineBlocks} and {@link FileRecord}. In the
 * place of the inline blocks of object {@link #NOTE} is what a file's owner notes with its commits.
 * Thread-safe.
 */
final class ObjectIndex {
  /** No file has such an object. */
  static final long NOTE = -1;

  private final Records records;
  private final Index objects;
  private final Index inline;
  private final Index files;

  /**
   * The records of files of which a truncate or a delete left objects, and of those that move, once
   * more: of two tables a repair seldom has to give up both.
   */
  private final Index cuts;

  private final Index deleted;
  private final Losses losses;
  private final DiskFaults faults;

  /** Grows before anybody hears that a commit with an object has ended, however it did. */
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

  /** Whether it knows of no object and no file. */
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

  /** Up to which inodes it knows objects; looks at all of them. */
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

  /** What is known of a file: no more than what can be relied on. */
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
   * What the owner of a file has noted with its last commit.
   *
   * @param isLast the index has lost none that came later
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
   * An object with its inline blocks, as far as they are there; absent where there is none. Where
   * the index may have lost something of it, it is in doubt.
   *
   * @param record of the file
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
   * Whether the index has the inline blocks that an object has now, as they were written. Others
   * may change it meanwhile.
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

  /** The last objects of a file within a range, descending; as many as asked for, if there are. */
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

  /** The first objects of a file from one on, ascending; as many as asked for, if there are. */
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

  /** As long as it is the same, no object has come that somebody knows to be stored. */
  long puts() {
    return puts.get();
  }

  /** All objects as of now; keeps what it shows on the disk until closed. */
  Cursor allObjects() {
    return records.cursor(objects, KeyRange.all());
  }

  /** The same of those that do not come before a key. */
  Cursor objectsFrom(byte[] key) {
    return records.cursor(objects, KeyRange.from(key));
  }

  /** The records of files that come behind a key, as of now. */
  Cursor filesBehind(byte[] key) {
    return records.cursor(files, KeyRange.from(key));
  }

  /** The copies of those that say what was cut off, likewise. */
  Cursor cutsBehind(byte[] key) {
    return records.cursor(cuts, KeyRange.from(key));
  }

  /** Whether the file of any of them is {@linkplain Residence#isNeeded needed} here. */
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

  /** The records of {@link DeletedFiles} that come behind a key, as of now. */
  Cursor deletedBehind(byte[] key) {
    return records.cursor(deleted, KeyRange.from(key));
  }

  /**
   * Puts the records of files together that have nothing but their deletion. One at a time.
   *
   * @param seconds when they were deleted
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

  /** Forgets files whose deletion is old. */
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

  /** A commit carries more only where one file's changes do: a larger one might never fit. */
  long mostBytes() {
    return records.mostBytes();
  }

  /**
   * Commits changes, all or none.
   *
   * @param reclaims the changes free more than they take, and are to be taken on a full disk, too
   * @param durability what has to be true when it is done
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
