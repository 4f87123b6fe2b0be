package io.troupe.osd.store;

import io.troupe.actors.id.FileId;
import io.troupe.lsm.Cursor;
import io.troupe.lsm.StoreException;
import java.util.ArrayList;
import java.util.Arrays;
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
 * Scans the file records at the start, once a day, and after many deletions. It {@linkplain
 * DeletedFiles compacts} tombstones, expires old ones, and finds files with an unfinished purge or
 * migration. Runs in steps on the background thread. Thread-safe.
 */
final class Sweep {
  private static final Logger LOG = LoggerFactory.getLogger(Sweep.class);
  private static final int RECORDS_AT_ONCE = 1000;
  private static final long PERIOD_SECONDS = 86_400;

  /**
   * A sweep starts after this many deletions, or after a fraction of all records if that is more.
   * The scan's cost per deletion thus stays constant.
   */
  private static final long MOST_APART = 10_000;

  private static final long MOST_APART_PART = 4;

  /** Each purge occupies a disk thread. */
  private static final int FILES_AT_ONCE = 4;

  /** More are found by the next sweep. */
  private static final int MOST_FOUND = 10_000;

  private final ObjectStore store;
  private final Executor background;
  private final Set<FileId> toBeCleared = new LinkedHashSet<>();
  private long begun = Long.MIN_VALUE;
  private boolean isRunning;

  /** Deletions since the last sweep began. */
  private long deletions;

  /** The numbers of file records that the last and the current sweep have scanned. */
  private long seenLast;

  private long seenNow;

  Sweep(ObjectStore store, Executor background) {
    this.store = store;
    this.background = background;
  }

  synchronized void found(FileId file) {
    if (toBeCleared.size() < MOST_FOUND) {
      toBeCleared.add(file);
    }
  }

  /**
   * Returns some unopened files with pending work, each once. A file that is released with work
   * left is added again.
   */
  synchronized List<FileId> take() {
    if (!isRunning && isDue()) {
      isRunning = true;
      begun = store.now();
      deletions = 0;
      seenNow = 0;
      later(() -> step(new byte[0]));
    }
    toBeCleared.removeIf(store.owners()::haveOpen);
    List<FileId> taken = toBeCleared.stream().limit(FILES_AT_ONCE).toList();
    toBeCleared.removeAll(Set.copyOf(taken));
    return taken;
  }

  /** A file was deleted. */
  synchronized void deleted() {
    deletions++;
  }

  private synchronized boolean isDue() {
    return store.now() - PERIOD_SECONDS >= begun
        || deletions >= Math.max(MOST_APART, seenLast / MOST_APART_PART);
  }

  private synchronized void saw(int records) {
    seenNow += records;
  }

  /** Scans one batch of file records. */
  private void step(byte[] from) {
    byte[] next = from;
    int seen = 0;
    Map<FileId, Long> gone = new HashMap<>();
    CompletableFuture<Void> occupied = new CompletableFuture<>();
    try (Cursor files = store.index().filesBehind(from)) {
      while (seen < RECORDS_AT_ONCE && files.next()) {
        seen++;
        next = behind(files.key());
        FileId file = ObjectKeys.fileIn(files.key());
        FileRecord record = FileRecord.decode(files.value());
        if (record.isToBeKept()) {
          found(file);
        } else if (record.isDeleted() && isStillDeleted(file, occupied)) {
          gone.put(file, record.deletedAt().getAsLong());
        }
      }
      saw(seen);
      byte[] rest = next;
      boolean more = seen == RECORDS_AT_ONCE;
      CompletionStage<Long> together =
          gone.isEmpty() ? CompletableFuture.completedStage(0L) : store.index().putTogether(gone);
      after(
          together.whenComplete((done, failure) -> leave(gone.keySet(), occupied)),
          () -> {
            if (more) {
              later(() -> step(rest));
            } else {
              later(() -> copies(new byte[0]));
            }
          });
    } catch (StoreException | StoreFailure e) {
      leave(gone.keySet(), occupied);
      failed(e);
    }
  }

  /**
   * Locks a file against opens if it is unopened and still deleted. A migration may have brought it
   * back to this OSD.
   */
  private boolean isStillDeleted(FileId file, CompletableFuture<Void> occupied)
      throws StoreFailure {
    if (!store.occupy(file, occupied)) {
      return false;
    }
    boolean isSo = false;
    try {
      isSo = store.index().file(file).isDeleted();
    } finally {
      if (!isSo) {
        store.syncer().release(file, occupied);
      }
    }
    return isSo;
  }

  private void leave(Set<FileId> files, CompletableFuture<Void> occupied) {
    files.forEach(f -> store.syncer().release(f, occupied));
    occupied.complete(null);
  }

  /**
   * Scans one batch of the records' second copies, which remain if a repair has discarded the
   * originals.
   */
  private void copies(byte[] from) {
    byte[] next = from;
    int seen = 0;
    try (Cursor copies = store.index().cutsBehind(from)) {
      while (seen < RECORDS_AT_ONCE && copies.next()) {
        seen++;
        next = behind(copies.key());
        FileId file = ObjectKeys.fileIn(copies.key());
        if (store.index().file(file).isToBeKept()) {
          found(file);
        }
      }
      byte[] rest = next;
      boolean more = seen == RECORDS_AT_ONCE;
      later(more ? () -> copies(rest) : () -> forget(new byte[0]));
    } catch (StoreException | StoreFailure e) {
      failed(e);
    }
  }

  /** Scans one batch of compacted tombstones, and deletes the expired ones. */
  private void forget(byte[] from) {
    byte[] next = from;
    int seen = 0;
    long old = store.now() - ObjectStore.DELETION_KNOWN.toSeconds();
    List<byte[]> forgotten = new ArrayList<>();
    try (Cursor deleted = store.index().deletedBehind(from)) {
      while (seen < RECORDS_AT_ONCE && deleted.next()) {
        seen++;
        next = behind(deleted.key());
        if (DeletedFiles.decode(deleted.value()).lastSecond() < old) {
          forgotten.add(deleted.key());
        }
      }
      byte[] rest = next;
      boolean more = seen == RECORDS_AT_ONCE;
      after(
          forgotten.isEmpty()
              ? CompletableFuture.completedStage(0L)
              : store.index().forget(forgotten),
          () -> {
            if (more) {
              later(() -> forget(rest));
            } else {
              ended();
            }
          });
    } catch (StoreException e) {
      failed(e);
    }
  }

  private static byte[] behind(byte[] key) {
    return Arrays.copyOf(key, key.length + 1);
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
