package io.troupe.osd.store;

import io.troupe.actors.errors.Errno;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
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

  private record UnrecordedStart(StoreStartCounter counter, long previous, long triedAtSeconds) {}

  private final InstantSource clock;

  /** The rank of all writes until the start is recorded; negative if it was recorded at once. */
  private final long sharedRank;

  /** The start that is still to be recorded. A thread takes it out for its attempt. */
  private final AtomicReference<Optional<UnrecordedStart>> unrecorded =
      new AtomicReference<>(Optional.empty());

  private final AtomicLong last;
  private final AtomicInteger ranges = new AtomicInteger();

  /**
   * Creates a sequencer.
   *
   * @param isUnique if false, all writes get the same rank
   */
  public WriteSequenceNumberGenerator(long last, boolean isUnique, InstantSource clock) {
    this.last = new AtomicLong(last);
    this.sharedRank = isUnique ? -1 : last;
    this.clock = clock;
  }

  /**
   * Creates the sequencer of a starting store. A full or failing disk still serves, and accepts
   * replays of earlier writes, but its own writes cannot be replayed until {@link
   * #retryStartRecord} succeeds.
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
              + " loses before the disk has recovered\" cause=\"{}\"",
          disk.name(),
          e.getMessage());
      // This rank lies above all earlier ones, and below those of the next start.
      var sequencer =
          new WriteSequenceNumberGenerator(((before + 1) << COUNT_BITS) - 1, false, clock);
      sequencer.unrecorded.set(
          Optional.of(new UnrecordedStart(storeStartCounter, before, Long.MIN_VALUE)));
      return sequencer;
    }
  }

  /**
   * Records the start if that has failed so far, with at most one attempt a second. Call it when
   * the disk has accepted a write, before that write gets its rank. May wait for the disk.
   */
  public void retryStartRecord() {
    Optional<UnrecordedStart> pending = Objects.requireNonNull(unrecorded.get());
    if (pending.isEmpty()
        || pending.get().triedAtSeconds() == now()
        || !unrecorded.compareAndSet(pending, Optional.empty())) {
      return;
    }
    UnrecordedStart start = pending.get();
    try {
      last.set(start.counter().begin(start.previous(), now()) << COUNT_BITS);
      LOG.info("objects={} event=start-noted", start.counter().disk().name());
    } catch (IOException e) {
      unrecorded.set(Optional.of(new UnrecordedStart(start.counter(), start.previous(), now())));
    }
  }

  /** Returns the next rank, across all files. */
  public long next() {
    return isUnique(last.get()) ? last.incrementAndGet() : sharedRank;
  }

  /** Whether a rank of this run belongs to only one write. */
  public boolean isUnique(long rank) {
    return rank != sharedRank;
  }

  /**
   * Returns the rank, or 0 if its write cannot be replayed. Clients keep only the writes that have
   * a rank.
   */
  public long rankForClient(long rank) {
    return isUnique(rank) ? rank : 0;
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
