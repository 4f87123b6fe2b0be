package io.troupe.gateway.ports;

import io.troupe.actors.fs.FileTime;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;

/**
 * The client's estimate of the MRCs' clock. Creates and truncates get their timestamps from the
 * MRC, and writes and touches from the client. They must be ordered correctly even if the clock
 * skew exceeds the time between them.
 *
 * <p>The timestamp in a reply was taken between request and reply, which bounds the offset. An
 * offset within the bounds is kept. Otherwise it becomes the lower bound, so that the MRC's next
 * change is newer than earlier writes.
 */
public final class MrcClock extends Clock {
  private final Clock own;
  private volatile Duration ahead = Duration.ZERO;

  public MrcClock(Clock own) {
    this.own = own;
  }

  /**
   * Adjusts the offset for a reply that has just arrived.
   *
   * @param asked when the request was sent, by the local clock
   * @param made the MRC's time when it handled the request
   */
  public void answered(Instant asked, FileTime made) {
    Instant at = Instant.ofEpochSecond(made.seconds(), made.nanos());
    Duration least = Duration.between(own.instant(), at);
    Duration most = Duration.between(asked, at);
    if (ahead.compareTo(least) < 0 || ahead.compareTo(most) > 0) {
      ahead = least;
    }
  }

  public Instant ownInstant() {
    return own.instant();
  }

  @Override
  public Instant instant() {
    return own.instant().plus(ahead);
  }

  @Override
  public ZoneId getZone() {
    return own.getZone();
  }

  @Override
  public Clock withZone(ZoneId zone) {
    throw new UnsupportedOperationException("file timestamps have no time zone");
  }
}
