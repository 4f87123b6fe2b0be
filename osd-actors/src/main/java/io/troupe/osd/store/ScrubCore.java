package io.troupe.osd.store;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Schedules a scrub so that all data is read once per interval, at an even pace and preferably
 * while the disk is idle. A busy disk delays the scrub but does not prevent it. Has no clock or
 * I/O, and is not thread-safe.
 */
final class ScrubCore {
  /**
   * The fraction of the interval that a round takes on an idle disk. The rest is slack for busy
   * periods.
   */
  private static final double PART_OF_INTERVAL = 0.75;

  /** A fraction of one disk's throughput. */
  static final long MOST_BYTES_PER_SECOND = 32L << 20;

  static final Duration LONGEST_REST = Duration.ofMinutes(1);
  static final Duration BUSY_REST = Duration.ofSeconds(1);

  /** How often each damaged object is rechecked. */
  static final Duration LOOK_AGAIN = Duration.ofHours(1);

  /** A disk with more damaged objects has failed as a whole. */
  static final int MOST_DAMAGED = 1000;

  sealed interface Next {
    /** Read the objects from a key on. */
    record Read(byte[] from) implements Next {}

    /** Recheck a damaged object. It may have been rewritten, or a replica may have returned. */
    record LookAgain(byte[] object) implements Next {}

    record Rest(Duration time) implements Next {}
  }

  private final long intervalMillis;
  private final long lookAgainMillis;
  private ScrubNote at;
  private long restsUntil;
  private long lookedAgainAt;

  /**
   * Resumes from the saved progress, if any.
   *
   * @param now in milliseconds, like all times in this class
   */
  ScrubCore(Duration interval, Optional<ScrubNote> at, long now) {
    this.intervalMillis = interval.toMillis();
    this.lookAgainMillis = Math.min(intervalMillis, LOOK_AGAIN.toMillis());
    this.at = at.orElse(new ScrubNote(now, Optional.of(new byte[0]), 0, 0, List.of()));
    this.restsUntil = now;
    this.lookedAgainAt = now;
  }

  ScrubNote note() {
    return at;
  }

  /**
   * Chooses the next action.
   *
   * @param storedBytes the approximate amount of data to scrub
   * @param isBusy whether clients use the disk
   */
  Next next(long now, long storedBytes, boolean isBusy) {
    if (now < at.begun()) { // the clock was set back
      at = new ScrubNote(now, at.next(), at.bytes(), at.before(), at.damaged());
      restsUntil = now;
      lookedAgainAt = now;
    }
    if (now < restsUntil) {
      return new Next.Rest(Duration.ofMillis(restsUntil - now));
    }
    if (!at.damaged().isEmpty() && now - lookedAgainAt >= lookAgainMillis / at.damaged().size()) {
      lookedAgainAt = now;
      return new Next.LookAgain(at.damaged().getFirst());
    }
    if (at.next().isEmpty()) {
      long left = at.begun() + intervalMillis - now;
      if (left > 0) {
        return rest(left);
      }
      at = new ScrubNote(now, Optional.of(new byte[0]), 0, at.bytes(), at.damaged());
    }
    double time = (now - at.begun()) / (double) intervalMillis;
    long all = Math.max(storedBytes, at.before()); // the stored bytes exclude small inline files
    double done = at.bytes() / (double) Math.max(at.bytes() + 1, all);
    if (done > time / PART_OF_INTERVAL) {
      return rest((long) ((done * PART_OF_INTERVAL - time) * intervalMillis) + 1);
    }
    return isBusy && done >= time
        ? new Next.Rest(BUSY_REST)
        : new Next.Read(at.next().orElseThrow());
  }

  private static Next rest(long millis) {
    return new Next.Rest(Duration.ofMillis(Math.min(millis, LONGEST_REST.toMillis())));
  }

  /**
   * Records a finished read.
   *
   * @param next the key to continue at; empty at the end
   * @param damaged the damaged objects among those read
   */
  void read(Optional<byte[]> next, long bytes, List<byte[]> damaged, long now) {
    List<byte[]> all = new ArrayList<>(at.damaged());
    // Drop the previous round's findings for this range, which may have been repaired.
    at.next()
        .ifPresent(
            from ->
                all.removeIf(
                    d ->
                        Arrays.compareUnsigned(from, d) <= 0
                            && (next.isEmpty() || Arrays.compareUnsigned(d, next.get()) < 0)));
    all.addAll(damaged);
    at =
        new ScrubNote(
            at.begun(),
            next,
            at.bytes() + bytes,
            at.before(),
            all.size() > MOST_DAMAGED ? all.subList(0, MOST_DAMAGED) : all);
    restsUntil = now + bytes * 1000 / MOST_BYTES_PER_SECOND;
  }

  /** Records an object whose damage was undecided when it was read. */
  void found(byte[] object) {
    List<byte[]> all = new ArrayList<>(at.damaged());
    if (all.size() < MOST_DAMAGED && all.stream().noneMatch(d -> Arrays.equals(d, object))) {
      all.add(object);
      at = new ScrubNote(at.begun(), at.next(), at.bytes(), at.before(), all);
    }
  }

  /** Records the result of rechecking the first damaged object. */
  void lookedAgain(boolean isDamaged) {
    List<byte[]> left = new ArrayList<>(at.damaged());
    byte[] object = left.removeFirst();
    if (isDamaged) {
      left.add(object);
    }
    at = new ScrubNote(at.begun(), at.next(), at.bytes(), at.before(), left);
  }
}
