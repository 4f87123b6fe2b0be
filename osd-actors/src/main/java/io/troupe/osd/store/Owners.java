package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.actors.id.FileId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Who has files of a store open, until it closes. Thread-safe. */
final class Owners {
  /** How many a file has; usually one. */
  private final Map<FileId, Integer> open = new HashMap<>();

  /** Those whose owner lets no other one in; under the lock of these. */
  private final Set<FileId> alone = new HashSet<>();

  /** Nobody becomes one any more; under the lock of these. */
  private boolean closing;

  /**
   * Somebody becomes one.
   *
   * @throws StoreFailure EBUSY where the store is being closed, or a batch owns the file
   */
  void enter(FileId file) throws StoreFailure {
    synchronized (open) {
      if (closing) {
        throw new StoreFailure(Errno.EBUSY, "the object store is being closed");
      }
      if (alone.contains(file)) {
        throw new StoreFailure(Errno.EBUSY, "a batch is reading, writing or deleting the file");
      }
      open.merge(file, 1, Integer::sum);
    }
  }

  /** Somebody becomes the only one until he leaves; false where there is another, or it closes. */
  boolean enterAlone(FileId file) {
    synchronized (open) {
      return !closing && open.putIfAbsent(file, 1) == null && alone.add(file);
    }
  }

  void left(FileId file) {
    synchronized (open) {
      open.computeIfPresent(file, (f, owners) -> owners == 1 ? null : owners - 1);
      alone.remove(file);
      open.notifyAll();
    }
  }

  boolean haveOpen(FileId file) {
    synchronized (open) {
      return open.containsKey(file);
    }
  }

  /** Tries something with a file that nobody has open, nor opens meanwhile. */
  boolean tryWithout(FileId file, BooleanSupplier what) {
    synchronized (open) {
      return !open.containsKey(file) && what.getAsBoolean();
    }
  }

  boolean areRefused() {
    synchronized (open) {
      return closing;
    }
  }

  /** Takes no more; returns what is open. */
  List<FileId> refuse() {
    synchronized (open) {
      closing = true;
      return List.copyOf(open.keySet());
    }
  }

  /**
   * Takes no more, and waits until all have left.
   *
   * @param until by {@link System#nanoTime}
   * @return whether they have
   */
  boolean await(long until) throws InterruptedException {
    synchronized (open) {
      closing = true;
      for (long nanos = until - System.nanoTime();
          !open.isEmpty() && nanos > 0;
          nanos = until - System.nanoTime()) {
        TimeUnit.NANOSECONDS.timedWait(open, nanos);
      }
      return open.isEmpty();
    }
  }
}
