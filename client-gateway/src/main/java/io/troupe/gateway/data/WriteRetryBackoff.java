package io.troupe.gateway.data;

import io.troupe.actors.time.Backoff;
import io.troupe.gateway.io.RetryExecutor;
import java.time.Duration;
import java.util.Optional;

/**
 * The pauses between failed attempts to send the buffered writes of a file, and the timeouts of the
 * callers that wait for those writes. Not thread-safe.
 */
final class WriteRetryBackoff {
  private static final Backoff BACKOFF = Backoff.ofMillis(2, 250);

  private final RetryExecutor limits;

  /** 0 while attempts succeed. */
  private int pauses;

  private boolean isPaused;
  private boolean isTimerSet;
  private long failingSinceNanos;
  private long lastReplyNanos;

  WriteRetryBackoff(RetryExecutor limits) {
    this.limits = limits;
  }

  /** The clock of the timeouts. */
  long now() {
    return limits.timer().awakeNanos();
  }

  boolean isFailing() {
    return pauses != 0;
  }

  boolean isPaused() {
    return isPaused;
  }

  void succeeded() {
    lastReplyNanos = now();
    if (!isPaused) {
      pauses = 0;
    }
  }

  /** Begins a pause. */
  void failed(boolean isPeerAlive) {
    long now = now();
    if (!isFailing()) {
      failingSinceNanos = now;
    }
    if (!isFailing() || isPeerAlive) {
      lastReplyNanos = now;
    }

    if (!isPaused) {
      isPaused = true;
      pauses++;
    }
  }

  /** Whether the attempts have failed for longer than a stalled disk is waited for. */
  boolean isExhausted() {
    return isFailing()
        && !limits.isHard()
        && now() - failingSinceNanos > limits.longest().toNanos();
  }

  /** Resets the backoff once no write is left to retry. */
  void reset() {
    pauses = 0;
  }

  /** The length of a new pause, once; {@link #endPause} follows after that time. */
  Optional<Duration> takePause() {
    if (!isPaused || isTimerSet) {
      return Optional.empty();
    }
    isTimerSet = true;
    return Optional.of(isFailing() ? BACKOFF.delayAfter(pauses - 1) : Duration.ZERO);
  }

  void endPause() {
    isPaused = false;
    isTimerSet = false;
  }

  /** Whether a caller that has waited since then, by {@link #now}, should get an error. */
  boolean hasTimedOut(long waitingSinceNanos) {
    long now = now();
    long silentNanos = Math.min(now - waitingSinceNanos, now - lastReplyNanos);
    long limitNanos = limits.limit().toNanos();
    return (isFailing() && !limits.isHard() && silentNanos > limitNanos)
        || (isExhausted() && now - waitingSinceNanos > limitNanos);
  }
}
