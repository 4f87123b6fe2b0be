package io.troupe.transport;

/**
 * A lower bound on another host's clock. A timestamp is sent before it is received, so the remote
 * clock is at least that far. A deadline converted with this bound therefore expires there no later
 * than here. Clock rates are assumed to differ by less than 0.1 %.
 */
public final class RemoteClockLowerBound {
  private static final int DRIFT = 1_000;

  private long offsetNanos;
  private long lastSampleNanos;
  private boolean known;

  /** Records the timestamp in the reply to a request that was sent at the given local time. */
  public void onReply(long remoteTime, long sentAt, long now) {
    // The reply gives an upper bound on the offset. If the known offset exceeds it, the remote
    // clock has stalled with its host, and earlier samples are invalid.
    known &= offsetNanos - (remoteTime - sentAt) <= 0;
    onTimestamp(remoteTime, now);
  }

  /** Records a timestamp of the remote clock. */
  public void onTimestamp(long remoteTime, long now) {
    long sample = remoteTime - now;
    // The fastest message gives the tightest bound; an old bound is reduced by the possible drift.
    long aged = offsetNanos - (now - lastSampleNanos) / DRIFT;
    offsetNanos = known && aged - sample > 0 ? aged : sample;
    lastSampleNanos = now;
    known = true;
  }

  /** Converts a local time to a time that the remote clock reaches no later. */
  public long toRemoteTime(long localTime) {
    return localTime + offsetNanos;
  }
}
