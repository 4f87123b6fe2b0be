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
 * Assigns sequence numbers (ranks) to a store's writes. They increase across all its {@linkplain
 * StoreStartCounter starts}, and so order any two writes. Thread-safe.
 */
public final class WriteSequenceNumberGenerator {
  private static final Logger LOG = LoggerFactory.getLogger(WriteSequenceNumberGenerator.class);

  /**
   * Enough for a million writes a second for six days. Further writes use the numbers of the
   * following minutes.
   */
  private static final int COUNT_BITS = 39;

  /** Ranks are not negative. */
  static final long MAX_STARTS = 1L << (Long.SIZE - 1 - COUNT_BITS);

  /** The limit of written ranges that all open files track together, at about 100 bytes each. */
  private static final int MAX_RANGES = 1 << 18;

  private final InstantSource clock;
  private final boolean isUnique;
  private final AtomicLong last;
  private final AtomicInteger ranges = new AtomicInteger();
  private volatile BooleanSupplier isReplaySupported = () -> true;

  /**
   * Creates a sequencer.
   *
   * @param isUnique if false, all writes get the same rank
   */
  public WriteSequenceNumberGenerator(long last, boolean isUnique, InstantSource clock) {
    this.last = new AtomicLong(last);
    this.isUnique = isUnique;
    this.clock = clock;
  }

  /**
   * Creates the sequencer of a starting store. A full or failing disk still serves, and accepts
   * replays of earlier writes, but its own writes cannot be replayed.
   *
   * @throws IOException also if a set's log is busy or has lost its master, so that the start is
   *     retried instead of serving without replay until the next failover
   */
  static WriteSequenceNumberGenerator begin(SegmentDisk disk, InstantSource clock)
      throws IOException {
    StoreStartCounter storeStartCounter = new StoreStartCounter(disk);
    long now = clock.instant().getEpochSecond();
    long before = storeStartCounter.last(now);
    try {
      return new WriteSequenceNumberGenerator(
          storeStartCounter.begin(before, now) << COUNT_BITS, true, clock);
    } catch (IOException e) {
      if (ObjectStoreException.errnoOf(e) == Errno.EBUSY) {
        throw e;
      }
      LOG.warn(
          "objects={} event=start-not-noted effect=\"clients cannot replay writes that this run"
              + " loses\" cause=\"{}\"",
          disk.name(),
          e.getMessage());
      // This rank lies above all earlier ones, and below those of the next start.
      return new WriteSequenceNumberGenerator(((before + 1) << COUNT_BITS) - 1, false, clock);
    }
  }

  /** Returns the next rank, across all files. */
  public long next() {
    return isUnique ? last.incrementAndGet() : last.get();
  }

  /** Whether ranks are unique in this run, so that those that clients hold remain valid. */
  public boolean isUnique() {
    return isUnique;
  }

  /** Whether clients receive the ranks of their writes, and rely on replay. */
  public boolean isReplayEnabled() {
    return isUnique && isReplaySupported.getAsBoolean();
  }

  /**
   * Enables replay only while every node or release that may open the store next supports ranks.
   */
  public void enableReplayWhen(BooleanSupplier isSupported) {
    isReplaySupported = isSupported;
  }

  /**
   * Reserves budget for more tracked ranges, and returns whether it fits. A negative number
   * releases budget.
   */
  public boolean reserveRanges(int more) {
    if (ranges.addAndGet(more) <= MAX_RANGES || more <= 0) {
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
