package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.StoreException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Scans the file records once a day, and after many deletions. It {@linkplain DeletedFileBitmap
 * compacts} tombstones, expires old ones, and finds files with an unfinished purge or migration. A
 * start continues that schedule, and reads only the records with pending work. Runs in steps on the
 * background thread. Thread-safe.
 */
final class FileTombstoneSweeper {
  private static final Logger LOG = LoggerFactory.getLogger(FileTombstoneSweeper.class);

  /**
   * The last sweep of more than one step: {@code | start (i64, s since 1970) | records (i64) |}.
   */
  private static final String NOTE = "swept";

  private static final int NOTE_BYTES = 2 * Long.BYTES;

  private static final int RECORDS_PER_STEP = 1000;
  private static final long PERIOD_SECONDS = 86_400;

  /**
   * A sweep starts after this many deletions, or after a fraction of all records if that is more.
   * The scan's cost per deletion thus stays constant.
   */
  private static final long MAX_UNCOMPACTED = 10_000;

  private static final long UNCOMPACTED_DIVISOR = 4;

  /** Each purge occupies a disk thread. */
  private static final int MAX_CONCURRENT_PURGES = 4;

  /** More are found by the next sweep. */
  private static final int MAX_PENDING_FILES = 10_000;

  private final ObjectStore store;
  private final Executor background;
  private final Set<FileId> pendingFiles = new LinkedHashSet<>();
  private long startedAt = Long.MIN_VALUE;
  private boolean isRunning;

  /** Deletions since the last sweep began. */
  private long deletions;

  /** The numbers of file records that the last and the current sweep have scanned. */
  private long seenLast;

  private long seenNow;

  FileTombstoneSweeper(ObjectStore store, Executor background) {
    this.store = store;
    this.background = background;
  }

  /** Makes the next start sweep, because a repair may have discarded the records' second copies. */
  static void resetSchedule(SegmentDisk disk) throws IOException {
    disk.removeNote(NOTE);
  }

  synchronized void addPending(FileId file) {
    if (pendingFiles.size() < MAX_PENDING_FILES) {
      pendingFiles.add(file);
    }
  }

  /**
   * Returns some unopened files with pending work, each once. A file that is released with work
   * left is added again.
   */
  synchronized List<FileId> take() {
    if (!isRunning && isDue()) {
      isRunning = true;
      later(startedAt == Long.MIN_VALUE ? this::resume : this::sweep);
    }
    pendingFiles.removeIf(store.openFiles()::isOpen);
    List<FileId> taken = pendingFiles.stream().limit(MAX_CONCURRENT_PURGES).toList();
    pendingFiles.removeAll(Set.copyOf(taken));
    return taken;
  }

  /** A file was deleted. */
  synchronized void deleted() {
    deletions++;
  }

  private synchronized boolean isDue() {
    return store.now() - PERIOD_SECONDS >= startedAt
        || deletions >= Math.max(MAX_UNCOMPACTED, seenLast / UNCOMPACTED_DIVISOR);
  }

  private synchronized void countScanned(int records) {
    seenNow += records;
  }

  private void resume() {
    try {
      store
          .disk()
          .readNote(NOTE)
          .filter(note -> note.length == NOTE_BYTES)
          .map(ByteBuffer::wrap)
          .ifPresent(this::restore);
    } catch (IOException e) {
      LOG.debug("event=last-sweep-unknown cause=\"{}\"", e.getMessage());
    }
    if (isDue()) {
      sweep();
    } else {
      scanPendingWork(new byte[0], this::ended);
    }
  }

  private synchronized void restore(ByteBuffer note) {
    long at = note.getLong();
    // A sweep that a wrong clock has dated far ahead must not postpone all others.
    if (at < store.now() + PERIOD_SECONDS) {
      startedAt = at;
      seenLast = note.getLong();
      seenNow = seenLast;
    }
  }

  private void sweep() {
    synchronized (this) {
      startedAt = store.now();
      deletions = 0;
      seenNow = 0;
    }
    scanFileRecords(new byte[0]);
  }

  /** A sweep of one step costs less than the syncs of the note. */
  private synchronized void completed() {
    if (seenNow >= RECORDS_PER_STEP) {
      byte[] note = ByteBuffer.allocate(NOTE_BYTES).putLong(startedAt).putLong(seenNow).array();

      later(() -> save(note));
    }
    ended();
  }

  private void save(byte[] note) {
    try {
      store.disk().writeNote(NOTE, note);
    } catch (IOException e) {
      LOG.debug("event=sweep-not-recorded cause=\"{}\"", e.getMessage());
    }
  }

  /** Scans one batch of file records. */
  private void scanFileRecords(byte[] from) {
    byte[] next = from;
    int seen = 0;
    Map<FileId, Long> deletedAt = new HashMap<>();
    CompletableFuture<Void> lock = new CompletableFuture<>();
    try (Cursor files = store.index().filesFrom(from)) {
      while (seen < RECORDS_PER_STEP && files.next()) {
        seen++;
        next = ObjectIndexKeys.successor(files.key());
        FileId file = ObjectIndexKeys.fileIn(files.key());
        OsdFileLifecycleRecord record = OsdFileLifecycleRecord.decode(files.value());
        if (record.hasPendingWork()) {
          addPending(file);
        } else if (record.isDeleted() && isStillDeleted(file, lock)) {
          deletedAt.put(file, record.deletedAt().getAsLong());
        }
      }
      countScanned(seen);
      byte[] rest = next;
      boolean more = seen == RECORDS_PER_STEP;
      CompletionStage<Long> compaction =
          deletedAt.isEmpty()
              ? CompletableFuture.completedStage(0L)
              : store.index().compactTombstones(deletedAt);
      after(
          compaction.whenComplete((done, failure) -> unlock(deletedAt.keySet(), lock)),
          () -> {
            if (more) {
              later(() -> scanFileRecords(rest));
            } else {
              later(() -> scanPendingWork(new byte[0], () -> expireTombstones(new byte[0])));
            }
          });
    } catch (StoreException | ObjectStoreException e) {
      unlock(deletedAt.keySet(), lock);
      failed(e);
    }
  }

  /**
   * Locks a file against opens if it is unopened and still deleted. A migration may have brought it
   * back to this OSD.
   */
  private boolean isStillDeleted(FileId file, CompletableFuture<Void> lock)
      throws ObjectStoreException {
    if (!store.tryLockFile(file, lock)) {
      return false;
    }
    boolean isDeleted = false;
    try {
      isDeleted = store.index().file(file).isDeleted();
    } finally {
      if (!isDeleted) {
        store.groupCommitter().unlockFile(file, lock);
      }
    }
    return isDeleted;
  }

  private void unlock(Set<FileId> files, CompletableFuture<Void> lock) {
    files.forEach(f -> store.groupCommitter().unlockFile(f, lock));
    lock.complete(null);
  }

  /**
   * Scans one batch of the records' second copies, which remain if a repair has discarded the
   * originals.
   */
  private void scanPendingWork(byte[] from, Runnable then) {
    byte[] next = from;
    int seen = 0;
    try (Cursor copies = store.index().pendingWorkFrom(from)) {
      while (seen < RECORDS_PER_STEP && copies.next()) {
        seen++;
        next = ObjectIndexKeys.successor(copies.key());
        FileId file = ObjectIndexKeys.fileIn(copies.key());
        if (store.index().file(file).hasPendingWork()) {
          addPending(file);
        }
      }
      byte[] rest = next;
      boolean more = seen == RECORDS_PER_STEP;
      later(more ? () -> scanPendingWork(rest, then) : then);
    } catch (StoreException | ObjectStoreException e) {
      failed(e);
    }
  }

  /** Scans one batch of compacted tombstones, and deletes the expired ones. */
  private void expireTombstones(byte[] from) {
    byte[] next = from;
    int seen = 0;
    long old = store.now() - ObjectStore.TOMBSTONE_RETENTION.toSeconds();
    List<byte[]> expired = new ArrayList<>();
    try (Cursor deleted = store.index().tombstonesFrom(from)) {
      while (seen < RECORDS_PER_STEP && deleted.next()) {
        seen++;
        next = ObjectIndexKeys.successor(deleted.key());
        if (DeletedFileBitmap.decode(deleted.value()).lastSecond() < old) {
          expired.add(deleted.key());
        }
      }
      byte[] rest = next;
      boolean more = seen == RECORDS_PER_STEP;
      after(
          expired.isEmpty()
              ? CompletableFuture.completedStage(0L)
              : store.index().expireTombstones(expired),
          () -> {
            if (more) {
              later(() -> expireTombstones(rest));
            } else {
              completed();
            }
          });
    } catch (StoreException e) {
      failed(e);
    }
  }

  /** Continues after a commit, so that the next step sees its changes. */
  private void after(CompletionStage<Long> commit, Runnable next) {
    var unused =
        commit.whenComplete(
            (sequence, failure) -> {
              if (failure == null) {
                next.run();
              } else {
                failed(failure);
              }
            });
  }

  /** The next sweep finds the rest. */
  private void failed(Throwable why) {
    LOG.warn("event=sweep-failed cause=\"{}\"", why.getMessage());
    ended();
  }

  private void later(Runnable step) {
    try {
      background.execute(step);
    } catch (RejectedExecutionException e) {
      ended(); // the store closes; the next start finds the rest
    }
  }

  private synchronized void ended() {
    isRunning = false;
    seenLast = seenNow;
  }
}
