package io.troupe.gateway.rpc;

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
public final class MrcSyncedClock extends Clock {
  private final Clock local;
  private volatile Duration offset = Duration.ZERO;

  public MrcSyncedClock(Clock local) {
    this.local = local;
  }

  /**
   * Adjusts the offset for a reply that has just arrived.
   *
   * @param sentAt when the request was sent, by the local clock
   * @param mrcTime the MRC's time when it handled the request
   */
  public void onReply(Instant sentAt, FileTime mrcTime) {
    Instant at = Instant.ofEpochSecond(mrcTime.seconds(), mrcTime.nanos());
    Duration minOffset = Duration.between(local.instant(), at);
    Duration maxOffset = Duration.between(sentAt, at);
    if (offset.compareTo(minOffset) < 0 || offset.compareTo(maxOffset) > 0) {
      offset = minOffset;
    }
  }

  public Instant localInstant() {
    return local.instant();
  }

  @Override
  public Instant instant() {
    return local.instant().plus(offset);
  }

  @Override
  public ZoneId getZone() {
    return local.getZone();
  }

  @Override
  public Clock withZone(ZoneId zone) {
    throw new UnsupportedOperationException("file timestamps have no time zone");
  }
}
