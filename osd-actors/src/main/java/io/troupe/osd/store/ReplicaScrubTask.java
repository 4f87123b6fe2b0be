package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import io.troupe.lsm.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Scrubs one replica on the schedule of its {@link ScrubScheduler}. */
final class ReplicaScrubTask {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaScrubTask.class);

  /** One object, because a client's I/O may have to wait for a whole step. */
  private static final long BYTES_PER_STEP = 1 << 20;

  private static final long SAVE_INTERVAL_MILLIS = Duration.ofMinutes(5).toMillis();

  /** How often each object with an unreachable replica is retried. */
  private static final long RETRY_INTERVAL_MILLIS = Duration.ofMinutes(1).toMillis();

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

  private final ReplicaRepairContext copy;
  private final SegmentDisk disk;
  private final ObjectScrubber reader;
  private final ScrubScheduler core;
  private long savedAt;
  private int savedDamaged;

  /** Whether the index was current during the last step. A follower's findings may be wrong. */
  private boolean hadCurrentIndex;

  /**
   * Objects that are bad here while a possibly good replica is unreachable. They do not count as
   * damaged yet.
   */
  private final Deque<byte[]> undecided = new ArrayDeque<>();

  private long retriedAt;

  /** Held during each step. */
  private final ReentrantLock working = new ReentrantLock();

  private volatile boolean ended;
  private volatile int damaged;

  ReplicaScrubTask(ReplicaRepairContext copy, Duration interval, long now) throws IOException {
    this.copy = copy;
    this.disk = copy.disk();
    this.reader = new ObjectScrubber(copy, () -> !ended);
    this.core =
        new ScrubScheduler(
            interval, disk.readNote(ScrubProgress.NAME).flatMap(ScrubProgress::decode), now);
    this.savedAt = now;
    this.savedDamaged = core.progress().damaged().size();
    this.hadCurrentIndex = copy.role().hasCurrentIndex();
    publishDamaged();
  }

  /** Returns the number of objects that were unreadable at their last check. */
  int damaged() {
    return copy.role().hasCurrentIndex() ? damaged : 0;
  }

  private void publishDamaged() {
    hadCurrentIndex &= copy.role().hasCurrentIndex();
    damaged = hadCurrentIndex ? core.confirmedDamaged() : 0;
  }

  /**
   * Runs one step.
   *
   * @param isBusy whether clients use the disk
   * @param read receives the number of bytes read
   * @return the pause before the next step
   */
  Duration step(long now, boolean isBusy, LongConsumer read) {
    working.lock();
    try {
      if (ended || copy.role().completeTo() == 0) { // the replica is still in backfill
        return ScrubScheduler.BUSY_PAUSE;
      }
      if (!hadCurrentIndex && copy.role().hasCurrentIndex()) {
        hadCurrentIndex = true;
        core.recheckAll();
      }
      if (!undecided.isEmpty()
          && !core.hasUnconfirmed()
          && Math.abs(now - retriedAt) >= RETRY_INTERVAL_MILLIS / undecided.size()) {
        retriedAt = now;
        retry(undecided.removeFirst());
        saveProgressIfDue(now);
        return Duration.ZERO;
      }
      long stored = copy.role().storedBytes();
      switch (core.next(now, stored, isBusy)) {
        case ScrubScheduler.ScrubAction.Pause(Duration time) -> {
          return time;
        }
        case ScrubScheduler.ScrubAction.Recheck(byte[] object) -> recheck(object);
        case ScrubScheduler.ScrubAction.Read(byte[] from) -> {
          ObjectScrubber.BatchResult batchResult = reader.read(from, BYTES_PER_STEP, key -> true);
          if (!ended) {
            read.accept(batchResult.bytes());
            read(batchResult, now);
          }
        }
      }
      saveProgressIfDue(now);
      return Duration.ZERO;
    } catch (IOException | StoreException e) {
      if (ObjectStoreException.errnoOf(e) == Errno.EBUSY) { // a snapshot is being installed
        return ScrubScheduler.BUSY_PAUSE;
      }
      if (!ended) {
        String cause = String.valueOf(e.getMessage());
        copy.faults().reportFault(cause, "a scrub step failed: " + cause);
      }
      return ScrubScheduler.MAX_PAUSE;
    } finally {
      publishDamaged();
      working.unlock();
    }
  }

  /** An object whose recheck fails stays damaged, and does not hold up the others. */
  private void recheck(byte[] object) throws IOException {
    try {
      recordRecheck(reader.isDamaged(object));
    } catch (IOException | StoreException e) {
      if (ObjectStoreException.errnoOf(e) != Errno.EBUSY) { // a busy store is asked again
        recordRecheck(true);
      }
      throw e;
    }
  }

  private void recordRecheck(boolean isDamaged) {
    if (!ended) {
      core.rechecked(isDamaged);
    }
  }

  private void retry(byte[] object) throws IOException {
    ObjectScrubber.BatchResult batchResult =
        reader.read(object, 1, key -> Arrays.equals(key, object));
    if (!ended) {
      batchResult.damaged().forEach(reader::report);
      batchResult.damaged().forEach(d -> core.addDamaged(d.key()));
      batchResult.undecided().forEach(this::queueRetry);
    }
  }

  /** If the queue is full, the next round finds the object again. */
  private void queueRetry(byte[] object) {
    if (undecided.size() < ScrubScheduler.MAX_DAMAGED
        && undecided.stream().noneMatch(u -> Arrays.equals(u, object))) {
      undecided.add(object);
    }
  }

  private void read(ObjectScrubber.BatchResult batchResult, long now) {
    batchResult.undecided().forEach(this::queueRetry);
    for (ObjectScrubber.DamagedObject d : batchResult.damaged()) {
      if (core.progress().damaged().size() < ScrubScheduler.MAX_DAMAGED) {
        // otherwise the whole disk has failed
        reader.report(d);
      }
    }
    List<byte[]> keys =
        batchResult.damaged().stream().map(ObjectScrubber.DamagedObject::key).toList();
    core.read(batchResult.next(), batchResult.bytes(), keys, now);
    if (batchResult.next().isEmpty() && core.progress().bytes() > 0) {
      LOG.info(
          "osd={} event=all-read bytes={} damaged-objects={}",
          copy.osd(),
          core.progress().bytes(),
          core.progress().damaged().size());
    }
  }

  /** Saves the progress periodically, so that the scrub resumes after a restart. */
  private void saveProgressIfDue(long now) throws IOException {
    int found = core.progress().damaged().size();
    if (!ended
        && (found != savedDamaged
            || core.progress().next().isEmpty()
            || Math.abs(now - savedAt) > SAVE_INTERVAL_MILLIS)) {
      savedDamaged = found;
      savedAt = now;
      disk.writeNote(ScrubProgress.NAME, core.progress().encode());
    }
  }

  /** Stops the scrub, and waits briefly for the running step. */
  void stop() {
    ended = true;
    try {
      if (working.tryLock(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
        working.unlock();
      } else {
        LOG.debug("osd={} event=still-being-read", copy.osd());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
