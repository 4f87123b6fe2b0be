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

/** Scrubs one replica on the schedule of its {@link ScrubCore}. */
final class Scrub {
  private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);

  /** One object, because a client's I/O may have to wait for a whole step. */
  private static final long BYTES_AT_ONCE = 1 << 20;

  private static final long NOTE_MILLIS = Duration.ofMinutes(5).toMillis();

  /** How often each object with an unreachable replica is retried. */
  private static final long ASK_MILLIS = Duration.ofMinutes(1).toMillis();

  private static final Duration END_LIMIT = Duration.ofSeconds(2);

  private final StoredCopy copy;
  private final BlockDisk disk;
  private final ScrubReader reader;
  private final ScrubCore core;
  private long notedAt;

  /**
   * Objects that are bad here while a possibly good replica is unreachable. They do not count as
   * damaged yet.
   */
  private final Deque<byte[]> unknown = new ArrayDeque<>();

  private long askedAt;

  /** Held during each step. */
  private final ReentrantLock working = new ReentrantLock();

  private volatile boolean ended;
  private volatile int damaged;

  Scrub(StoredCopy copy, Duration interval, long now) throws IOException {
    this.copy = copy;
    this.disk = copy.disk();
    this.reader = new ScrubReader(copy, () -> !ended);
    this.core =
        new ScrubCore(interval, disk.readNote(ScrubNote.NAME).flatMap(ScrubNote::decode), now);
    this.notedAt = now;
    this.damaged = core.note().damaged().size();
  }

  /** Returns the number of objects that were unreadable at their last check. */
  int damaged() {
    return copy.role().hasCurrentIndex() ? damaged : 0;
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
        return ScrubCore.BUSY_REST;
      }
      if (!unknown.isEmpty() && Math.abs(now - askedAt) >= ASK_MILLIS / unknown.size()) {
        askedAt = now;
        askAgain(unknown.removeFirst());
        noteNowAndThen(now);
        return Duration.ZERO;
      }
      long stored = copy.role().storedBytes();
      switch (core.next(now, stored, isBusy)) {
        case ScrubCore.Next.Rest(Duration time) -> {
          return time;
        }
        case ScrubCore.Next.LookAgain(byte[] object) -> {
          boolean still = reader.isDamaged(object);
          if (!ended) {
            core.lookedAgain(still);
          }
        }
        case ScrubCore.Next.Read(byte[] from) -> {
          ScrubReader.Found found = reader.read(from, BYTES_AT_ONCE, key -> true);
          if (!ended) {
            read.accept(found.bytes());
            read(found, now);
          }
        }
      }
      noteNowAndThen(now);
      return Duration.ZERO;
    } catch (IOException | StoreException e) {
      if (StoreFailure.errnoOf(e) == Errno.EBUSY) { // a snapshot is being installed
        return ScrubCore.BUSY_REST;
      }
      if (!ended) {
        String cause = String.valueOf(e.getMessage());
        copy.faults().tell(cause, "a scrub step failed: " + cause);
      }
      return ScrubCore.LONGEST_REST;
    } finally {
      working.unlock();
    }
  }

  private void askAgain(byte[] object) throws IOException {
    ScrubReader.Found found = reader.read(object, 1, key -> Arrays.equals(key, object));
    if (!ended) {
      found.damaged().forEach(reader::tell);
      found.damaged().forEach(d -> core.found(d.key()));
      found.unknown().forEach(this::askLater);
    }
  }

  /** If the queue is full, the next round finds the object again. */
  private void askLater(byte[] object) {
    if (unknown.size() < ScrubCore.MOST_DAMAGED
        && unknown.stream().noneMatch(u -> Arrays.equals(u, object))) {
      unknown.add(object);
    }
  }

  private void read(ScrubReader.Found found, long now) {
    found.unknown().forEach(this::askLater);
    for (ScrubReader.Damaged d : found.damaged()) {
      if (core.note().damaged().size() < ScrubCore.MOST_DAMAGED) {
        // otherwise the whole disk has failed
        reader.tell(d);
      }
    }
    List<byte[]> keys = found.damaged().stream().map(ScrubReader.Damaged::key).toList();
    core.read(found.next(), found.bytes(), keys, now);
    if (found.next().isEmpty() && core.note().bytes() > 0) {
      LOG.info(
          "osd={} event=all-read bytes={} damaged-objects={}",
          copy.osd(),
          core.note().bytes(),
          core.note().damaged().size());
    }
  }

  /** Saves the progress periodically, so that the scrub resumes after a restart. */
  private void noteNowAndThen(long now) throws IOException {
    int found = core.note().damaged().size();
    if (!ended
        && (found != damaged
            || core.note().next().isEmpty()
            || Math.abs(now - notedAt) > NOTE_MILLIS)) {
      damaged = found;
      notedAt = now;
      disk.writeNote(ScrubNote.NAME, core.note().encode());
    }
  }

  /** Stops the scrub, and waits briefly for the running step. */
  void end() {
    ended = true;
    try {
      if (working.tryLock(END_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
        working.unlock();
      } else {
        LOG.debug("osd={} event=still-being-read", copy.osd());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
