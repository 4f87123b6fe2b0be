package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.actors.replica.ReplicaScrubResult;
import io.troupe.lsm.StoreException;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Verifies all replicas of a file's synced objects and their preserved versions, and repairs bad
 * ones. Reads and writes may run concurrently. Thread-safe.
 */
record FileScrubber(ObjectStore store, FileId file) {
  static final long BYTES_PER_STEP = 16 << 20;

  /** Checks one batch of objects from the given one on. May block for long. */
  ReplicaExtents from(long first) throws ObjectStoreException {
    ObjectStoreOpenFiles openFileTracker = store.openFiles();
    openFileTracker.acquire(file);
    try {
      long completeTo = store.isComplete() ? Long.MAX_VALUE : store.copy().role().completeTo();
      ObjectScrubber reader =
          new ObjectScrubber(
              store.copy(), () -> !openFileTracker.isClosing(), store.disk()::checkCoded);
      long below = endOfVersionBatch(first);
      byte[] start = ObjectIndexKeys.object(file, first);
      ObjectScrubber.BatchResult live =
          reader.read(
              start,
              BYTES_PER_STEP,
              Long.MAX_VALUE,
              completeTo,
              ObjectIndexKeys.sameKindBelow(start, below));
      long next = live.next().map(last -> ObjectIndexKeys.objectIn(last) + 1).orElse(below);
      // The versions come second, because a concurrent write moves blocks from the live object to
      // them.
      ObjectScrubber.BatchResult batchResult =
          live.plus(
              reader.readObjects(ObjectIndexKeys.firstVersion(file, first), next, completeTo));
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
          others.unchecked() + batchResult.degraded());
    } catch (IOException | StoreException e) {
      throw new ObjectStoreException(
          ObjectStoreException.errnoOf(e),
          "file " + file + " cannot be checked: " + e.getMessage());
    } finally {
      openFileTracker.release(file);
    }
  }

  /**
   * Returns the object below which the versions fill one step. A step includes all versions of an
   * object.
   */
  private long endOfVersionBatch(long first) throws ObjectStoreException {
    Optional<VersionId> previous =
        first == 0 ? Optional.empty() : Optional.of(new VersionId(first - 1, 0));
    long bytes = 0;
    int count = 0;
    for (PreservedVersion version :
        store
            .index()
            .readVersions(file, index -> index.after(file, previous, store.objectsPerStep()))) {
      bytes += (long) version.map().allocatedBlocks() * BlockMap.BLOCK_BYTES;
      count++;
      if (bytes >= BYTES_PER_STEP || count == store.objectsPerStep()) {
        return version.id().object() + 1;
      }
    }
    return Long.MAX_VALUE;
  }
}
