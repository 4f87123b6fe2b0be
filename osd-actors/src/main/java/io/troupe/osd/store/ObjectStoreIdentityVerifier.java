package io.troupe.osd.store;

import io.troupe.actors.carry.CallerRunsThread;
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
 * recorded in it permanently before the store serves ({@link ObjectIndexLossHistory}). Thread-safe.
 *
 * <pre>
 *   store: | format (u8) | uuid (16) | replaced uuid (16) | generation (i64) | next segment (i32) |
 *   loss, and its number (i32): {@link ObjectIndexLossRecord}
 * </pre>
 */
final class ObjectStoreIdentityVerifier {
  private static final Logger LOG = LoggerFactory.getLogger(ObjectStoreIdentityVerifier.class);
  private static final byte[] STORE = "store".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] LOSS = "loss".getBytes(StandardCharsets.US_ASCII);
  private static final byte FORMAT = 1;
  private static final UUID NO_UUID = new UUID(0, 0);

  /**
   * Segment numbers are reserved in batches of this size, so that the number of a missing segment
   * is never reused.
   */
  private static final int SEGMENTS_AHEAD = 1024;

  /**
   * Bounds of the inode numbers reserved at a time, since each reservation costs several syncs. The
   * batch doubles until the marks are {@linkplain #trimMarks trimmed}. If a crash loses the index,
   * that many future files count as affected.
   */
  private static final int MIN_INODES_AHEAD = 64;

  private static final int MAX_INODES_AHEAD = 4096;

  /**
   * This many inodes stay reserved, or each occasional create would wait for those syncs: 20 ms on
   * a busy disk.
   */
  static final int IDLE_INODES_AHEAD = 16;

  private final ObjectIndexRecordStore indexRecordStore;
  private final SegmentDisk disk;
  private final Index storeIndex;

  /** May be held while waiting for a commit. */
  private final ReentrantLock lock = new ReentrantLock();

  private UUID store = NO_UUID;
  private UUID replaced = NO_UUID;
  private long generation;
  private volatile int nextSegment;

  /** The marks in the superblock. */
  private InodeHighWaterMarks persistedMarks = new InodeHighWaterMarks();

  /** The highest inodes actually opened, which a clean shutdown stores. */
  private InodeHighWaterMarks exactMarks = new InodeHighWaterMarks();

  private int ahead = MIN_INODES_AHEAD;
  private boolean hasNewLoss;
  private boolean isFirstStart;

  /** Whether the index is from an older release and has yet to be scanned for its inodes. */
  private volatile boolean needsFileScan;

  private ObjectStoreIdentityVerifier(ObjectIndexRecordStore indexRecordStore, SegmentDisk disk) {
    this.indexRecordStore = indexRecordStore;
    this.disk = disk;
    this.storeIndex = indexRecordStore.index("osd.store");
  }

  /**
   * Compares the index with the segments, and records any loss.
   *
   * @param found losses that a repair has reported; recorded when this returns
   * @throws IOException if the index and the segments cannot be used together
   */
  static ObjectStoreIdentityVerifier establish(
      ObjectIndexRecordStore indexRecordStore,
      SegmentDisk disk,
      List<Integer> segments,
      List<LostKeyRange> found)
      throws IOException {
    ObjectStoreIdentityVerifier l = new ObjectStoreIdentityVerifier(indexRecordStore, disk);
    try {
      l.establish(segments, found);
    } catch (StoreException e) {
      throw new IOException("the object index cannot be used: " + e.getMessage(), e);
    }
    return l;
  }

  /** Whether this start has created the store. */
  boolean isFirstStart() {
    return isFirstStart;
  }

  /**
   * A range of object keys that a repair has discarded.
   *
   * @param from the first key, or empty
   * @param through the last key, or empty
   * @param kind the effect on the remaining records
   */
  record LostKeyRange(byte[] from, byte[] through, ObjectIndexLossRecord.Kind kind, String cause) {}

  private void establish(List<Integer> segments, List<LostKeyRange> found) throws IOException {
    int segmentLimit = segments.stream().mapToInt(id -> id).max().orElse(0) + 1;
    Optional<ObjectStoreSuperblock> superblock = ObjectStoreSuperblock.read(disk);
    Optional<byte[]> record = indexRecordStore.get(storeIndex, STORE);
    nextSegment = segmentLimit;
    List<ObjectIndexLossRecord> losses = new ArrayList<>();
    record.ifPresent(this::decode);
    nextSegment = Math.max(nextSegment, segmentLimit);
    if (record.isEmpty()) {
      store = UUID.randomUUID();
      if (superblock.isPresent()) {
        replaced = superblock.get().store();
        // makes the replaced index outdated, should it return
        generation = superblock.get().generation();
        losses.add(
            ObjectIndexLossRecord.ofAll(
                ObjectIndexLossRecord.Kind.RIGHT,
                segmentLimit,
                superblock.get().marks(),
                "the object index was recreated empty"));
      } else if (ObjectIndex.isEmpty(indexRecordStore)) {
        requireNoContent(segments);
        isFirstStart = true;
      } else {
        needsFileScan = true;
        nextSegment = segmentLimit + SEGMENTS_AHEAD; // it may refer to segments that are missing
      }
    } else if (superblock.isPresent()) {
      compare(superblock.get(), segmentLimit, losses);
    } else {
      needsFileScan = true; // the first start on an older release's index ended before its scan
    }
    superblock.ifPresent(w -> persistedMarks = w.marks());
    exactMarks = persistedMarks.copy();
    if (!found.isEmpty()) {
      InodeHighWaterMarks before = needsFileScan ? estimateMarks(found) : persistedMarks;
      for (LostKeyRange lost : found) {
        losses.add(
            new ObjectIndexLossRecord(
                lost.from(),
                lost.through(),
                lost.kind(),
                segmentLimit,
                before.copy(),
                lost.cause()));
      }
    }
    hasNewLoss = !losses.isEmpty();
    commitNextGeneration(losses);
    if (!needsFileScan) {
      new ObjectStoreSuperblock(store, replaced, generation, persistedMarks).write(disk);
    }
  }

  /**
   * Estimates the inodes of an incomplete index without a superblock: those that it has, those at
   * the bounds of the lost ranges, and a margin if a range is unbounded.
   */
  private InodeHighWaterMarks estimateMarks(List<LostKeyRange> found) {
    InodeHighWaterMarks marks = ObjectIndex.files(indexRecordStore);
    boolean isOpen = false;
    for (LostKeyRange lost : found) {
      isOpen |= lost.through().length == 0;
      for (byte[] key : List.of(lost.from(), lost.through())) {
        if (key.length >= ObjectIndexKeys.FILE_BYTES) {
          FileId file = ObjectIndexKeys.fileIn(key);
          marks.raise(file.partition(), file.inode());
        }
      }
    }
    return isOpen ? marks.ahead(MAX_INODES_AHEAD) : marks;
  }

  private void compare(
      ObjectStoreSuperblock w, int segmentLimit, List<ObjectIndexLossRecord> losses)
      throws IOException {
    if (w.store().equals(store) || w.store().equals(replaced)) {
      if (generation < w.generation()) {
        losses.add(
            ObjectIndexLossRecord.ofAll(
                ObjectIndexLossRecord.Kind.ROLLED_BACK,
                segmentLimit,
                w.marks(),
                "the object index is older than the data segments"));
      }
    } else if (w.replaced().equals(store)) {
      losses.add(
          ObjectIndexLossRecord.ofAll(
              ObjectIndexLossRecord.Kind.NOT_TRUNCATED,
              segmentLimit,
              w.marks(),
              "the data segments have since been used with another object index"));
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
    try (SegmentFileHandle file = disk.open(id)) {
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
      throw new IllegalStateException(
          "the object store's identity record has unsupported format " + format);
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
  private void commitNextGeneration(List<ObjectIndexLossRecord> losses) throws IOException {
    generation++;
    ByteBuffer record = ByteBuffer.allocate(45).put(FORMAT);
    record.putLong(store.getMostSignificantBits()).putLong(store.getLeastSignificantBits());
    record.putLong(replaced.getMostSignificantBits()).putLong(replaced.getLeastSignificantBits());
    record.putLong(generation).putInt(nextSegment + SEGMENTS_AHEAD);
    WriteBatch batch = new WriteBatch().put(storeIndex, STORE, record.array());
    int number = readLosses(indexRecordStore).size();
    for (ObjectIndexLossRecord loss : losses) {
      batch.put(storeIndex, lossKey(number++), loss.encode());
      LOG.error("objects={} event=index-incomplete cause=\"{}\"", disk.name(), loss.cause());
    }
    try { // allowed on a full disk, since it replaces a record
      var done = indexRecordStore.commit(batch.reclaiming(), Durability.SYNC).toCompletableFuture();
      CallerRunsThread.beforeWaiting(); // the commit may be queued on this thread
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

  private static List<ObjectIndexLossHistory.RecordedLoss> readLosses(
      ObjectIndexRecordStore indexRecordStore) {
    List<ObjectIndexLossHistory.RecordedLoss> all = new ArrayList<>();
    try (Cursor c =
        indexRecordStore.cursor(indexRecordStore.index("osd.store"), KeyRange.prefix(LOSS))) {
      while (c.next()) {
        all.add(
            new ObjectIndexLossHistory.RecordedLoss(
                ObjectIndexLossRecord.decode(c.value()), c.sequence()));
      }
    }
    return all;
  }

  /** Returns all recorded losses of the index. */
  ObjectIndexLossHistory losses() {
    return lossesIn(indexRecordStore);
  }

  static ObjectIndexLossHistory lossesIn(ObjectIndexRecordStore indexRecordStore) {
    List<ObjectIndexLossHistory.RecordedLoss> all = readLosses(indexRecordStore);
    return all.isEmpty() ? ObjectIndexLossHistory.NONE : new ObjectIndexLossHistory(all);
  }

  /** Whether this start has detected a new loss. */
  boolean hasNewLoss() {
    return hasNewLoss;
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
      CallerRunsThread.beforeWaiting();
      lock.lock();
    }
  }

  /**
   * Whether more segment numbers should be reserved in the background, so that {@link
   * #beforeNewSegment} need not wait.
   */
  boolean isNearEnd(int segment) {
    return segment >= nextSegment + SEGMENTS_AHEAD / 2;
  }

  /** Must be called before a segment is created. May wait for the disk. */
  void beforeNewSegment(int segment) throws IOException {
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
        commitNextGeneration(List.of());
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
   * @throws ObjectStoreException if the inode cannot be recorded
   */
  void beforeOpen(FileId file) throws ObjectStoreException {
    lock();
    try {
      recordInode(file);
    } finally {
      lock.unlock();
    }
  }

  private void recordInode(FileId file) throws ObjectStoreException {
    exactMarks.raise(file.partition(), file.inode());
    if (needsFileScan || persistedMarks.covers(file)) {
      return;
    }
    InodeHighWaterMarks more = persistedMarks.copy();
    more.raise(file.partition(), file.inode() + ahead);
    ahead = Math.min(2 * ahead, MAX_INODES_AHEAD);
    try {
      persistMarks(more);
    } catch (IOException | StoreException e) {
      throw new ObjectStoreException(
          ObjectStoreException.errnoOf(e),
          "cannot store the highest inode number in use on this OSD: " + e.getMessage(),
          e);
    }
  }

  private void persistMarks(InodeHighWaterMarks marks) throws IOException {
    commitNextGeneration(List.of());
    new ObjectStoreSuperblock(store, replaced, generation, marks).write(disk);
    persistedMarks = marks;
  }

  /** Lowers the marks to just above the inodes in use. Call it periodically. */
  void trimMarks() throws IOException {
    lock();
    try {
      ahead = MIN_INODES_AHEAD;
      InodeHighWaterMarks settled = exactMarks.ahead(IDLE_INODES_AHEAD);
      if (!needsFileScan && persistedMarks.exceeds(settled)) {
        persistMarks(settled);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Records the inodes found in the index of an older release. */
  void onFileScanDone(InodeHighWaterMarks files) throws IOException {
    lock();
    try {
      if (needsFileScan) {
        exactMarks.raise(files);
        persistMarks(exactMarks.copy());
        needsFileScan = false;
      }
    } finally {
      lock.unlock();
    }
  }

  boolean needsFileScan() {
    return needsFileScan;
  }

  /** Stores the exact marks, once no more files are opened. */
  void onShutdown() throws IOException {
    lock();
    try {
      if (!needsFileScan) {
        persistMarks(exactMarks);
      }
    } finally {
      lock.unlock();
    }
  }
}
