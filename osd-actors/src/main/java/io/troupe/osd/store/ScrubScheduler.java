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
final class ScrubScheduler {
  /**
   * The fraction of the interval that a round takes on an idle disk. The rest is slack for busy
   * periods.
   */
  private static final double IDLE_ROUND_FRACTION = 0.75;

  /** A fraction of one disk's throughput. */
  static final long MAX_BYTES_PER_SECOND = 32L << 20;

  static final Duration MAX_PAUSE = Duration.ofMinutes(1);
  static final Duration BUSY_PAUSE = Duration.ofSeconds(1);

  /** How often each damaged object is rechecked. */
  static final Duration RECHECK_INTERVAL = Duration.ofHours(1);

  /** Keeps rechecks of 1 MiB each within the speed limit. */
  private static final long RECHECK_PAUSE_MILLIS = (1000L << 20) / MAX_BYTES_PER_SECOND;

  /** A disk with more damaged objects has failed as a whole. */
  static final int MAX_DAMAGED = 1000;

  sealed interface ScrubAction {
    /** Read the objects from a key on. */
    record Read(byte[] from) implements ScrubAction {}

    /** Recheck a damaged object. It may have been rewritten, or a replica may have returned. */
    record Recheck(byte[] object) implements ScrubAction {}

    record Pause(Duration time) implements ScrubAction {}
  }

  private final long intervalMillis;
  private final long recheckMillis;
  private ScrubProgress progress;
  private long pausedUntil;
  private long recheckedAt;

  /** The number of objects at the head of the damaged list that await a recheck. */
  private int unconfirmed;

  /**
   * Resumes from the saved progress, if any.
   *
   * @param now in milliseconds, like all times in this class
   */
  ScrubScheduler(Duration interval, Optional<ScrubProgress> progress, long now) {
    this.intervalMillis = interval.toMillis();
    this.recheckMillis = Math.min(intervalMillis, RECHECK_INTERVAL.toMillis());
    this.progress =
        progress.orElse(new ScrubProgress(now, Optional.of(new byte[0]), 0, 0, List.of()));
    this.pausedUntil = now;
    this.recheckedAt = now;
  }

  ScrubProgress progress() {
    return progress;
  }

  /** Rechecks all damaged objects next, and does not count them until then. */
  void recheckAll() {
    unconfirmed = progress.damaged().size();
  }

  boolean hasUnconfirmed() {
    return unconfirmed > 0;
  }

  int confirmedDamaged() {
    return progress.damaged().size() - unconfirmed;
  }

  /**
   * Chooses the next action.
   *
   * @param storedBytes the approximate amount of data to scrub
   * @param isBusy whether clients use the disk
   */
  ScrubAction next(long now, long storedBytes, boolean isBusy) {
    if (now < progress.begun()) { // the clock was set back
      progress =
          new ScrubProgress(
              now, progress.next(), progress.bytes(), progress.before(), progress.damaged());
      pausedUntil = now;
      recheckedAt = now;
    }
    pausedUntil = Math.min(pausedUntil, now + MAX_PAUSE.toMillis()); // if the clock was set back
    if (now < pausedUntil) {
      return new ScrubAction.Pause(Duration.ofMillis(pausedUntil - now));
    }
    if (!progress.damaged().isEmpty()
        && (unconfirmed > 0 || now - recheckedAt >= recheckSpacingMillis())) {
      recheckedAt = now;
      pausedUntil = now + RECHECK_PAUSE_MILLIS;
      return new ScrubAction.Recheck(progress.damaged().getFirst());
    }
    if (progress.next().isEmpty()) {
      long left = progress.begun() + intervalMillis - now;
      if (left > 0) {
        return pause(left);
      }
      progress =
          new ScrubProgress(now, Optional.of(new byte[0]), 0, progress.bytes(), progress.damaged());
    }
    double time = (now - progress.begun()) / (double) intervalMillis;
    long all =
        Math.max(storedBytes, progress.before()); // the stored bytes exclude small inline files
    double done = progress.bytes() / (double) Math.max(progress.bytes() + 1, all);
    if (done > time / IDLE_ROUND_FRACTION) {
      return pause((long) ((done * IDLE_ROUND_FRACTION - time) * intervalMillis) + 1);
    }
    return isBusy && done >= time
        ? new ScrubAction.Pause(BUSY_PAUSE)
        : new ScrubAction.Read(progress.next().orElseThrow());
  }

  /** Leaves at least half of the time to the round. */
  private long recheckSpacingMillis() {
    return Math.max(2 * RECHECK_PAUSE_MILLIS, recheckMillis / progress.damaged().size());
  }

  private static ScrubAction pause(long millis) {
    return new ScrubAction.Pause(Duration.ofMillis(Math.min(millis, MAX_PAUSE.toMillis())));
  }

  /**
   * Records a finished read.
   *
   * @param next the key to continue at; empty at the end
   * @param damaged the damaged objects among those read
   */
  void read(Optional<byte[]> next, long bytes, List<byte[]> damaged, long now) {
    List<byte[]> all = new ArrayList<>(progress.damaged());
    // Drop the previous round's findings for this range, which may have been repaired.
    progress
        .next()
        .ifPresent(
            from ->
                all.removeIf(
                    d ->
                        Arrays.compareUnsigned(from, d) <= 0
                            && (next.isEmpty() || Arrays.compareUnsigned(d, next.get()) < 0)));
    all.addAll(damaged);
    progress =
        new ScrubProgress(
            progress.begun(),
            next,
            progress.bytes() + bytes,
            progress.before(),
            all.size() > MAX_DAMAGED ? all.subList(0, MAX_DAMAGED) : all);
    pausedUntil = now + bytes * 1000 / MAX_BYTES_PER_SECOND;
  }

  /** Records an object whose damage was undecided when it was read. */
  void addDamaged(byte[] object) {
    List<byte[]> all = new ArrayList<>(progress.damaged());
    if (all.size() < MAX_DAMAGED && all.stream().noneMatch(d -> Arrays.equals(d, object))) {
      all.add(object);
      progress =
          new ScrubProgress(
              progress.begun(), progress.next(), progress.bytes(), progress.before(), all);
    }
  }

  /** Records the result of rechecking the first damaged object. */
  void rechecked(boolean isDamaged) {
    List<byte[]> left = new ArrayList<>(progress.damaged());
    byte[] object = left.removeFirst();
    unconfirmed = Math.max(0, unconfirmed - 1);
    if (isDamaged) {
      left.add(object);
    }
    progress =
        new ScrubProgress(
            progress.begun(), progress.next(), progress.bytes(), progress.before(), left);
  }
}
