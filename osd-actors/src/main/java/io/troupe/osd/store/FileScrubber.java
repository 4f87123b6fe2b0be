package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.lsm.StoreException;
import java.io.IOException;
import java.util.List;

/**
 * Verifies all replicas of a file's synced objects, and repairs bad ones. Reads and writes may run
 * concurrently. Thread-safe.
 */
record FileScrubber(ObjectStore store, FileId file) {
  static final long BYTES_PER_STEP = 16 << 20;

  /** Checks one batch of objects from the given one on. May block for long. */
  ReplicaExtents from(long first) throws ObjectStoreException {
    ObjectStoreOpenFiles openFileTracker = store.openFiles();
    openFileTracker.acquire(file);
    try {
      long completeTo = store.isComplete() ? Long.MAX_VALUE : store.copy().role().completeTo();
      ObjectScrubber reader = new ObjectScrubber(store.copy(), () -> !openFileTracker.isClosing());
      ObjectScrubber.BatchResult batchResult =
          reader.read(
              ObjectIndexKeys.object(file, first),
              BYTES_PER_STEP,
              Long.MAX_VALUE,
              completeTo,
              key -> ObjectIndexKeys.fileIn(key).equals(file) && !ObjectIndexKeys.isVersion(key));
      if (openFileTracker.isClosing()) {
        throw new ObjectStoreException(Errno.EBUSY, "the object store is being closed");
      }
      batchResult.damaged().forEach(reader::report);
      if (!batchResult.undecided().isEmpty()) {
        throw new ObjectStoreException(
            Errno.EBUSY,
            "file "
                + file
                + " is damaged on this OSD, and a possibly intact replica is unreachable");
      }
      long next =
          batchResult.next().map(last -> ObjectIndexKeys.objectIn(last) + 1).orElse(Long.MAX_VALUE);
      ReplicaScrubResult others =
          batchResult.objects() == 0
              ? ReplicaScrubResult.NONE
              : store
                  .disk()
                  .checkCopies(
                      file, first, next, batchResult.objects(), batchResult.damaged().size());
      return new ReplicaExtents(
          List.of(),
          next,
          true,
          batchResult.bytes(),
          batchResult.repaired() + others.repaired(),
          batchResult.damaged().size(),
          others.unchecked());
    } catch (IOException | StoreException e) {
      throw new ObjectStoreException(
          ObjectStoreException.errnoOf(e),
          "file " + file + " cannot be checked: " + e.getMessage());
    } finally {
      openFileTracker.release(file);
    }
  }
}
