package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import java.io.IOException;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the writes of a store over all its {@linkplain Starts starts}, so that of two it can be
 * told which one is newer. Thread-safe.
 */
public final class Ranking {
  private static final Logger LOG = LoggerFactory.getLogger(Ranking.class);

  /** Within a start: a million a second for six days, and then the next minutes' numbers. */
  private static final int COUNT_BITS = 39;

  /** Ranks are not negative. */
  static final long MAX_STARTS = 1L << (Long.SIZE - 1 - COUNT_BITS);

  /** That owners of files remember together, some 100 bytes each. */
  private static final int MOST_RANGES = 1 << 18;

  private final InstantSource clock;
  private final boolean counts;
  private final AtomicLong last;
  private final AtomicInteger ranges = new AtomicInteger();
  private volatile BooleanSupplier tells = () -> true;

  /**
   * Makes one.
   *
   * @param counts otherwise each write gets the same rank
   */
  public Ranking(long last, boolean counts, InstantSource clock) {
    this.last = new AtomicLong(last);
    this.counts = counts;
    this.clock = clock;
  }

  /**
   * Of a store that starts. A full or failing disk still serves, without write replay.
   *
   * @throws IOException also if a set's log is busy or has lost its master, so that the start is
   *     tried again instead of serving a whole tenure without replay
   */
  static Ranking begin(BlockDisk disk, InstantSource clock) throws IOException {
    Starts starts = new Starts(disk);
    long now = clock.instant().getEpochSecond();
    long before = starts.last(now);
    try {
      return new Ranking(starts.begin(before, now) << COUNT_BITS, true, clock);
    } catch (IOException e) {
      if (StoreFailure.errnoOf(e) == Errno.EBUSY) {
        throw e;
      }
      LOG.warn(
          "objects={} event=start-not-noted effect=\"clients do not write again what this start"
              + " loses\" cause=\"{}\"",
          disk.name(),
          e.getMessage());
      // Newer than all before, and older than all of the next start.
      return new Ranking(((before + 1) << COUNT_BITS) - 1, false, clock);
    }
  }

  /** Higher than all before, of any file. */
  public long next() {
    return counts ? last.incrementAndGet() : last.get();
  }

  /** Whether what a client has been told of it still holds. */
  public boolean counts() {
    return counts;
  }

  /** Whether clients are told the ranks of what they write, and rely on them. */
  public boolean isTold() {
    return counts && tells.getAsBoolean();
  }

  /** Where another node or an earlier build may have the store next: when each of them ranks. */
  public void tellWhen(BooleanSupplier allKnow) {
    tells = allKnow;
  }

  /** Whether there is room to remember so many ranges more; less than 0 gives it back. */
  public boolean remember(int more) {
    if (ranges.addAndGet(more) <= MOST_RANGES || more <= 0) {
      return true;
    }
    ranges.addAndGet(-more);
    return false;
  }

  /** Seconds since 1970. */
  public long now() {
    return clock.instant().getEpochSecond();
  }
}
