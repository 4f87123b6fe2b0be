package io.troupe.actors.stream;

/**
 * A lower bound on another host's clock. A timestamp is sent before it is received, so the remote
 * clock is at least that far. A deadline converted with this bound therefore expires there no later
 * than here. Clock rates are assumed to differ by less than 0.1 %.
 */
public final class ClockBound {
  private static final int DRIFT = 1_000;

  private long ahead;
  private long heardNanos;
  private boolean known;

  /** Records the timestamp in the reply to a request that was sent at the given local time. */
  public void answered(long shown, long asked, long now) {
    // The reply gives an upper bound on the offset. If the known offset exceeds it, the remote
    // clock has stalled with its host, and earlier samples are invalid.
    known &= ahead - (shown - asked) <= 0;
    heard(shown, now);
  }

  /** Records a timestamp of the remote clock. */
  public void heard(long shown, long now) {
    long sample = shown - now;
    // The fastest message gives the tightest bound; an old bound is reduced by the possible drift.
    long aged = ahead - (now - heardNanos) / DRIFT;
    ahead = known && aged - sample > 0 ? aged : sample;
    heardNanos = now;
    known = true;
  }

  /** Converts a local time to a time that the remote clock reaches no later. */
  public long there(long here) {
    return here + ahead;
  }
}
