package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import io.troupe.actors.time.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Tracks the open files of an object store. Thread-safe. */
final class ObjectStoreOpenFiles {
  /** The number of owners of each file, usually one. This map is also the lock. */
  private final Map<FileId, Integer> open = new HashMap<>();

  /** The files that are open exclusively. Guarded by {@code open}. */
  private final Set<FileId> exclusive = new HashSet<>();

  /** Whether further opens are refused. Guarded by {@code open}. */
  private boolean closing;

  /**
   * Adds an owner.
   *
   * @throws ObjectStoreException EBUSY if the store is closing, or a batch owns the file
   */
  void acquire(FileId file) throws ObjectStoreException {
    synchronized (open) {
      if (closing) {
        throw new ObjectStoreException(Errno.EBUSY, "the object store is being closed");
      }
      if (exclusive.contains(file)) {
        throw new ObjectStoreException(
            Errno.EBUSY, "the file is busy with a batched read, write or delete");
      }
      open.merge(file, 1, Integer::sum);
    }
  }

  /** Adds an exclusive owner. Returns false if the file is open or the store is closing. */
  boolean tryAcquireExclusive(FileId file) {
    synchronized (open) {
      return !closing && open.putIfAbsent(file, 1) == null && exclusive.add(file);
    }
  }

  void release(FileId file) {
    synchronized (open) {
      open.computeIfPresent(file, (f, owners) -> owners == 1 ? null : owners - 1);
      exclusive.remove(file);
      open.notifyAll();
    }
  }

  boolean isOpen(FileId file) {
    synchronized (open) {
      return open.containsKey(file);
    }
  }

  /** Runs an action if the file is not open, and blocks opens meanwhile. */
  boolean runIfNotOpen(FileId file, BooleanSupplier action) {
    synchronized (open) {
      return !open.containsKey(file) && action.getAsBoolean();
    }
  }

  boolean isClosing() {
    synchronized (open) {
      return closing;
    }
  }

  /** Refuses further opens, and returns the open files. */
  List<FileId> stopOpening() {
    synchronized (open) {
      closing = true;
      return List.copyOf(open.keySet());
    }
  }

  /**
   * Refuses further opens, and waits until all files are released.
   *
   * @return false on a timeout
   */
  boolean await(Duration limit) throws InterruptedException {
    Deadline deadline = Deadline.after(limit);
    synchronized (open) {
      closing = true;
      while (!open.isEmpty() && !deadline.hasExpired()) {
        TimeUnit.NANOSECONDS.timedWait(open, deadline.remainingNanos());
      }
      return open.isEmpty();
    }
  }
}
