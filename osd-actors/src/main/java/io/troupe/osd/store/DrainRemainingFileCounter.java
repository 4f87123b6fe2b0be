package io.troupe.osd.store;

import io.troupe.lsm.Cursor;
import io.troupe.lsm.StoreException;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Counts the files with data on this OSD, in steps, while the store serves. It shows the progress
 * of a drain.
 */
final class DrainRemainingFileCounter implements Runnable {
  /** A few milliseconds if the index is cached. Other tasks share the thread. */
  private static final int FILES_PER_STEP = 500;

  private static final byte[] FIRST = {};

  private final ObjectIndex index;
  private final Executor background;
  private final AtomicBoolean isRunning = new AtomicBoolean();
  private volatile Optional<Long> last = Optional.empty();
  private long found;
  private byte[] next = FIRST;

  /**
   * Creates an idle counter.
   *
   * @param background a serial executor
   */
  DrainRemainingFileCounter(ObjectIndex index, Executor background) {
    this.index = index;
    this.background = background;
  }

  /** Starts a count unless one is running. */
  void begin() {
    if (isRunning.compareAndSet(false, true)) {
      found = 0;
      next = FIRST;
      background.execute(this);
    }
  }

  /** Discards the last result. */
  void forget() {
    last = Optional.empty();
  }

  /** Returns the last result, or empty until a count has finished. */
  Optional<Long> last() {
    return last;
  }

  /** Runs one step. */
  @Override
  public void run() {
    try {
      if (count()) {
        background.execute(this);
        return;
      }
      last = Optional.of(found);
    } catch (StoreException | RejectedExecutionException e) {
      last = Optional.empty(); // the store is closing, or a reader will report the fault
    }
    isRunning.set(false);
  }

  private boolean count() {
    for (int i = 0; i < FILES_PER_STEP; i++) {
      try (Cursor objects = index.objectsFrom(next)) {
        if (!objects.next()) {
          return false;
        }
        found++;
        next = ObjectIndexKeys.lastOf(ObjectIndexKeys.file(ObjectIndexKeys.fileIn(objects.key())));
      }
    }
    return true;
  }
}
