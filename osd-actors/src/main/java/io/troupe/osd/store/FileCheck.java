package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.replica.CheckedCopy;
import io.troupe.actors.replica.ReplicaExtents;
import io.troupe.lsm.StoreException;
import java.io.IOException;
import java.util.List;

/**
 * Verifies all replicas of a file's synced objects, and repairs bad ones. Reads and writes may run
 * concurrently. Thread-safe.
 */
record FileCheck(ObjectStore store, FileId file) {
  static final long CHECKED_AT_ONCE = 16 << 20;

  /** Checks one batch of objects from the given one on. May block for long. */
  ReplicaExtents from(long first) throws StoreFailure {
    Owners owners = store.owners();
    owners.enter(file);
    try {
      long completeTo = store.hasAll() ? Long.MAX_VALUE : store.copy().role().completeTo();
      ScrubReader reader = new ScrubReader(store.copy(), () -> !owners.areRefused());
      ScrubReader.Found found =
          reader.read(
              ObjectKeys.object(file, first),
              CHECKED_AT_ONCE,
              Long.MAX_VALUE,
              completeTo,
              key -> ObjectKeys.fileIn(key).equals(file));
      if (owners.areRefused()) {
        throw new StoreFailure(Errno.EBUSY, "the object store is being closed");
      }
      found.damaged().forEach(reader::tell);
      if (!found.unknown().isEmpty()) {
        throw new StoreFailure(
            Errno.EBUSY,
            "file " + file + " is damaged here, and a replica that may be intact is unreachable");
      }
      long next = found.next().map(last -> ObjectKeys.objectIn(last) + 1).orElse(Long.MAX_VALUE);
      CheckedCopy others =
          found.objects() == 0
              ? CheckedCopy.NONE
              : store
                  .disk()
                  .checkCopies(file, first, next, found.objects(), found.damaged().size());
      return new ReplicaExtents(
          List.of(),
          next,
          true,
          found.bytes(),
          found.repaired() + others.repaired(),
          found.damaged().size(),
          others.unchecked());
    } catch (IOException | StoreException e) {
      throw new StoreFailure(
          StoreFailure.errnoOf(e), "file " + file + " cannot be checked: " + e.getMessage());
    } finally {
      owners.left(file);
    }
  }
}
