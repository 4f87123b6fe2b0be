package io.troupe.mrc.volume;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * How long a partition keeps the state of a silent client.
 *
 * @param lockGrace the time after which another client's request revokes its locks
 * @param timeout the time after which its session ends
 */
public record ClientSessionTimeouts(Duration lockGrace, Duration timeout) {
  static final ClientSessionTimeouts DEFAULT =
      new ClientSessionTimeouts(Duration.ofSeconds(60), Duration.ofHours(12));

  private static final Duration MIN_GRACE = Duration.ofSeconds(3);

  /** Reads {@code troupe.mrc}. */
  static ClientSessionTimeouts of(Config mrc) {
    Duration grace = mrc.getDuration("lock-grace");
    Duration timeout = mrc.getDuration("session-timeout");
    if (grace.compareTo(MIN_GRACE) < 0 || grace.compareTo(timeout) > 0) {
      throw new IllegalArgumentException(
          "troupe.mrc.lock-grace must be %d ms to %d ms (troupe.mrc.session-timeout), not %d ms"
              .formatted(MIN_GRACE.toMillis(), timeout.toMillis(), grace.toMillis()));
    }
    return new ClientSessionTimeouts(grace, timeout);
  }
}
