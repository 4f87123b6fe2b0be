package io.troupe.osd.store;

import io.troupe.actors.carry.CarryingThread;
import io.troupe.actors.id.FileId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.Durability;
import io.troupe.lsm.Index;
import io.troupe.lsm.KeyRange;
import io.troupe.lsm.StoreException;
import io.troupe.lsm.WriteBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies that the index and the segments belong together. Both store the same UUID and
 * generation, and the index always advances first. A new or outdated index has lost data, which is
 * recorded in it permanently before the store serves ({@link Losses}). Thread-safe.
 *
 * <pre>
 *   store: | format (u8) | uuid (16) | replaced uuid (16) | generation (i64) | next segment (i32) |
 *   loss, and its number (i32): {@link Loss}
 * </pre>
 */
final class Lineage {
  private static final Logger LOG = LoggerFactory.getLogger(Lineage.class);
  private static final byte[] STORE = "store".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] LOSS = "loss".getBytes(StandardCharsets.US_ASCII);
  private static final byte FORMAT = 1;
  private static final UUID NOBODY = new UUID(0, 0);

  /**
   * Segment numbers are reserved in batches of this size, so that the number of a missing segment
   * is never reused.
   */
  private static final int SEGMENTS_AHEAD = 1024;

  /**
   * Bounds of the inode numbers reserved at a time, since each reservation costs several syncs. The
   * batch doubles until the marks are {@linkplain #settle trimmed}. If a crash loses the index,
   * that many future files count as affected.
   */
  private static final int LEAST_AHEAD = 64;

  private static final int MOST_AHEAD = 4096;

  /**
   * This many inodes stay reserved, or each occasional create would wait for those syncs: 20 ms on
   * a busy disk.
   */
  static final int SETTLED_AHEAD = 16;

  private final Records records;
  private final BlockDisk disk;
  private final Index own;

  /** May be held while waiting for a commit. */
  private final ReentrantLock lock = new ReentrantLock();

  private UUID store = NOBODY;
  private UUID replaced = NOBODY;
  private long generation;
  private volatile int nextSegment;

  /** The marks in the superblock. */
  private Marks marked = new Marks();

  /** The highest inodes actually opened, which a clean shutdown stores. */
  private Marks exact = new Marks();

  private int ahead = LEAST_AHEAD;
  private boolean hasJustLost;

  /** Whether the index is from an older release and has yet to be scanned for its inodes. */
  private volatile boolean countsFiles;

  private Lineage(Records records, BlockDisk disk) {
    this.records = records;
    this.disk = disk;
    this.own = records.index("osd.store");
  }

  /**
   * Compares the index with the segments, and records any loss.
   *
   * @param found losses that a repair has reported; recorded when this returns
   * @throws IOException if the index and the segments cannot be used together
   */
  static Lineage establish(Records records, BlockDisk disk, List<Lost> found) throws IOException {
    Lineage l = new Lineage(records, disk);
    try {
      l.establish(found);
    } catch (StoreException e) {
      throw new IOException("the object index cannot be used: " + e.getMessage(), e);
    }
    return l;
  }

  /**
   * A range of object keys that a repair has discarded.
   *
   * @param from the first key, or empty
   * @param through the last key, or empty
   * @param kind the effect on the remaining records
   */
  record Lost(byte[] from, byte[] through, Loss.Kind kind, String cause) {}

  private void establish(List<Lost> found) throws IOException {
    List<Integer> segments = disk.list();
    int behind = segments.stream().mapToInt(id -> id).max().orElse(0) + 1;
    Optional<Witness> witness = Witness.read(disk);
    Optional<byte[]> record = records.get(own, STORE);
    nextSegment = behind;
    List<Loss> losses = new ArrayList<>();
    record.ifPresent(this::decode);
    nextSegment = Math.max(nextSegment, behind);
    if (record.isEmpty()) {
      store = UUID.randomUUID();
      if (witness.isPresent()) {
        replaced = witness.get().store();
        // makes the replaced index outdated, should it return
        generation = witness.get().generation();
        losses.add(
            Loss.ofAll(
                Loss.Kind.RIGHT, behind, witness.get().marks(), "the object index is a new one"));
      } else if (ObjectIndex.isEmpty(records)) {
        requireNoContent(segments);
      } else {
        countsFiles = true;
        nextSegment = behind + SEGMENTS_AHEAD; // it may refer to segments that are missing
      }
    } else if (witness.isPresent()) {
      compare(witness.get(), behind, losses);
    } else {
      countsFiles = true; // the first start on an older release's index ended before its scan
    }
    witness.ifPresent(w -> marked = w.marks());
    exact = marked.copy();
    if (!found.isEmpty()) {
      Marks before = countsFiles ? marksWithout(found) : marked;
      for (Lost lost : found) {
        losses.add(
            new Loss(
                lost.from(), lost.through(), lost.kind(), behind, before.copy(), lost.cause()));
      }
    }
    hasJustLost = !losses.isEmpty();
    next(losses);
    if (!countsFiles) {
      new Witness(store, replaced, generation, marked).write(disk);
    }
  }

  /**
   * Estimates the inodes of an incomplete index without a superblock: those that it has, those at
   * the bounds of the lost ranges, and a margin if a range is unbounded.
   */
  private Marks marksWithout(List<Lost> found) {
    Marks marks = ObjectIndex.files(records);
    boolean isOpen = false;
    for (Lost lost : found) {
      isOpen |= lost.through().length == 0;
      for (byte[] key : List.of(lost.from(), lost.through())) {
        if (key.length >= ObjectKeys.FILE_BYTES) {
          FileId file = ObjectKeys.fileIn(key);
          marks.raise(file.partition(), file.inode());
        }
      }
    }
    return isOpen ? marks.ahead(MOST_AHEAD) : marks;
  }

  private void compare(Witness w, int behind, List<Loss> losses) throws IOException {
    if (w.store().equals(store) || w.store().equals(replaced)) {
      if (generation < w.generation()) {
        losses.add(
            Loss.ofAll(
                Loss.Kind.ROLLED_BACK, behind, w.marks(), "the object index is an older one"));
      }
    } else if (w.replaced().equals(store)) {
      losses.add(
          Loss.ofAll(
              Loss.Kind.NOT_TRUNCATED,
              behind,
              w.marks(),
              "another object index was in use meanwhile"));
    } else {
      throw new IOException(
          "the object index (lsm) belongs to other segments than those in "
              + disk.name()
              + "; restore the matching index or segments");
    }
    generation = Math.max(generation, w.generation());
  }

  /**
   * Refuses segments with data, because without inode marks a new file cannot be told from a lost
   * one.
   */
  private void requireNoContent(List<Integer> segments) throws IOException {
    for (int id : segments) {
      if (hasContent(id)) {
        throw new IOException(
            disk.name()
                + " has "
                + segments.size()
                + " segments with data that the object index (lsm) does not reference; put the"
                + " index back, or move the segments away and lose their data");
      }
    }
  }

  private boolean hasContent(int id) throws IOException {
    ByteBuffer part = ByteBuffer.allocate(1 << 20);
    try (BlockFile file = disk.open(id)) {
      for (long at = 0; at < file.sizeBytes(); at += part.capacity()) {
        file.read(at, part.clear());
        for (int i = 0; i < part.capacity(); i += Long.BYTES) {
          if (part.getLong(i) != 0) {
            return true;
          }
        }
      }
    }
    return false;
  }

  private void decode(byte[] record) {
    ByteBuffer in = ByteBuffer.wrap(record);
    byte format = in.get();
    if (format != FORMAT) {
      throw new IllegalStateException("record of the object store has format " + format);
    }
    store = new UUID(in.getLong(), in.getLong());
    replaced = new UUID(in.getLong(), in.getLong());
    generation = in.getLong();
    nextSegment = in.getInt();
  }

  /**
   * Durably commits the next generation and the given losses.
   *
   * @throws IOException if another node has become master
   */
  private void next(List<Loss> losses) throws IOException {
    generation++;
    ByteBuffer record = ByteBuffer.allocate(45).put(FORMAT);
    record.putLong(store.getMostSignificantBits()).putLong(store.getLeastSignificantBits());
    record.putLong(replaced.getMostSignificantBits()).putLong(replaced.getLeastSignificantBits());
    record.putLong(generation).putInt(nextSegment + SEGMENTS_AHEAD);
    WriteBatch batch = new WriteBatch().put(own, STORE, record.array());
    int number = noted(records).size();
    for (Loss loss : losses) {
      batch.put(own, lossKey(number++), loss.encode());
      LOG.error("objects={} event=index-incomplete cause=\"{}\"", disk.name(), loss.cause());
    }
    try { // allowed on a full disk, since it replaces a record
      var done = records.commit(batch.reclaiming(), Durability.SYNC).toCompletableFuture();
      CarryingThread.beforeWaiting(); // the commit may be queued on this thread
      done.join();
    } catch (CompletionException e) {
      switch (e.getCause()) {
        case StoreException s -> throw s;
        case IOException s -> throw s;
        case null, default -> throw e;
      }
    }
  }

  private static byte[] lossKey(int number) {
    return ByteBuffer.allocate(LOSS.length + Integer.BYTES).put(LOSS).putInt(number).array();
  }

  private static List<Losses.Noted> noted(Records records) {
    List<Losses.Noted> all = new ArrayList<>();
    try (Cursor c = records.cursor(records.index("osd.store"), KeyRange.prefix(LOSS))) {
      while (c.next()) {
        all.add(new Losses.Noted(Loss.decode(c.value()), c.sequence()));
      }
    }
    return all;
  }

  /** Returns all recorded losses of the index. */
  Losses losses() {
    return lossesIn(records);
  }

  static Losses lossesIn(Records records) {
    List<Losses.Noted> all = noted(records);
    return all.isEmpty() ? Losses.NONE : new Losses(all);
  }

  /** Whether this start has detected a new loss. */
  boolean hasJustLost() {
    return hasJustLost;
  }

  /** The first number that no segment ever had. */
  int nextSegment() {
    return nextSegment;
  }

  /**
   * Hands off this thread's inline tasks before blocking, because the lock's holder may wait for
   * them.
   */
  private void lock() {
    if (!lock.tryLock()) {
      CarryingThread.beforeWaiting();
      lock.lock();
    }
  }

  /**
   * Whether more segment numbers should be reserved in the background, so that {@link #begins} need
   * not wait.
   */
  boolean isNearEnd(int segment) {
    return segment >= nextSegment + SEGMENTS_AHEAD / 2;
  }

  /** Must be called before a segment is created. May wait for the disk. */
  void begins(int segment) throws IOException {
    if (segment >= nextSegment + SEGMENTS_AHEAD) {
      reserve(segment);
    }
  }

  /** Reserves a batch of segment numbers from the given one on. */
  void reserve(int segment) throws IOException {
    lock();
    int before = nextSegment;
    boolean done = false;
    try {
      if (segment > before) {
        nextSegment = segment;
        next(List.of());
      }
      done = true;
    } catch (StoreException e) {
      throw new IOException("cannot commit to the object index: " + e.getMessage(), e);
    } finally {
      nextSegment = done ? nextSegment : before;
      lock.unlock();
    }
  }

  /**
   * Must be called before a file is written. Occasionally waits for the disk.
   *
   * @throws StoreFailure if the inode cannot be recorded
   */
  void opens(FileId file) throws StoreFailure {
    lock();
    try {
      note(file);
    } finally {
      lock.unlock();
    }
  }

  private void note(FileId file) throws StoreFailure {
    exact.raise(file.partition(), file.inode());
    if (countsFiles || marked.cover(file)) {
      return;
    }
    Marks more = marked.copy();
    more.raise(file.partition(), file.inode() + ahead);
    ahead = Math.min(2 * ahead, MOST_AHEAD);
    try {
      witness(more);
    } catch (IOException | StoreException e) {
      throw new StoreFailure(
          StoreFailure.errnoOf(e), "cannot record a new inode: " + e.getMessage(), e);
    }
  }

  private void witness(Marks marks) throws IOException {
    next(List.of());
    new Witness(store, replaced, generation, marks).write(disk);
    marked = marks;
  }

  /** Lowers the marks to just above the inodes in use. Call it periodically. */
  void settle() throws IOException {
    lock();
    try {
      ahead = LEAST_AHEAD;
      Marks settled = exact.ahead(SETTLED_AHEAD);
      if (!countsFiles && marked.exceed(settled)) {
        witness(settled);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Records the inodes found in the index of an older release. */
  void counted(Marks files) throws IOException {
    lock();
    try {
      if (countsFiles) {
        exact.raise(files);
        witness(exact.copy());
        countsFiles = false;
      }
    } finally {
      lock.unlock();
    }
  }

  boolean countsFiles() {
    return countsFiles;
  }

  /** Stores the exact marks, once no more files are opened. */
  void stops() throws IOException {
    lock();
    try {
      if (!countsFiles) {
        witness(exact);
      }
    } finally {
      lock.unlock();
    }
  }
}
