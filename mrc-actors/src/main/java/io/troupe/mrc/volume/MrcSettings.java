package io.troupe.mrc.volume;

import com.typesafe.config.Config;
import io.troupe.actors.volume.MetadataDurability;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * The settings of the MRC's entities.
 *
 * @param maxBatch operations committed together
 * @param maxPending operations that may wait; further ones are refused with EAGAIN
 * @param maxConcurrentReaps files whose objects are deleted at a time
 * @param reapInterval how often failed deletions are retried
 * @param durability the default for volumes without their own setting
 * @param reopenGrace how long after its start a Volume treats every file as possibly open
 * @param claimTimeout how long requests wait for the buffered changes of a silent mount
 */
public record MrcSettings(
    int maxBatch,
    int maxPending,
    int maxConcurrentReaps,
    Duration reapInterval,
    Duration leaseDuration,
    Duration requestTimeout,
    int maxActiveVolumes,
    int maxActiveFiles,
    MetadataDurability durability,
    Duration reopenGrace,
    Duration claimTimeout,
    ClientSessionTimeouts sessions) {
  private static final Duration CLAIM_TIMEOUT = Duration.ofSeconds(30);

  /** The duration of a delegation lease. */
  private static final Duration MIN_CLAIM_TIMEOUT = Duration.ofSeconds(3);

  /** No space is reclaimed during the grace period. */
  private static final Duration MAX_GRACE = Duration.ofMinutes(10);

  /**
   * Reads {@code troupe.mrc}.
   *
   * @param troupe must also contain {@code gateway}, to check that clients notice a restart in time
   */
  public static MrcSettings of(Config troupe) {
    Config c = troupe.getConfig("mrc");
    Duration grace = c.getDuration("reopen-grace");
    // A client polls, learns of the restart, and reports; one attempt may be lost.
    Duration min =
        troupe
            .getDuration("gateway.report-interval")
            .multipliedBy(2)
            .plus(troupe.getDuration("gateway.metadata-attempt").multipliedBy(2));
    if (grace.compareTo(min) < 0 || grace.compareTo(MAX_GRACE) > 0) {
      throw new IllegalArgumentException(
          "troupe.mrc.reopen-grace must be %d ms (twice troupe.gateway.report-interval and twice"
                  .formatted(min.toMillis())
              + " metadata-attempt) to %d ms, not %d ms"
                  .formatted(MAX_GRACE.toMillis(), grace.toMillis()));
    }
    return new MrcSettings(
        c.getInt("max-batch"),
        c.getInt("max-pending"),
        c.getInt("reap-at-once"),
        c.getDuration("reap-interval"),
        c.getDuration("lease-duration"),
        c.getDuration("request-timeout"),
        c.getInt("max-active-volumes"),
        c.getInt("max-active-files"),
        MetadataDurability.of(c),
        grace,
        claimTimeout(troupe),
        ClientSessionTimeouts.of(c));
  }

  /** A waiting call needs time left for a failover and for its own work. */
  private static Duration claimTimeout(Config troupe) {
    Duration wanted = troupe.getDuration("mrc.eviction-timeout");
    Duration max =
        Collections.max(
            List.of(
                MIN_CLAIM_TIMEOUT,
                troupe.getDuration("gateway.metadata-timeout").multipliedBy(3).dividedBy(4)));
    if (wanted.equals(CLAIM_TIMEOUT)) { // older configurations may have a short metadata-timeout
      return Collections.min(List.of(wanted, max));
    }
    if (wanted.compareTo(MIN_CLAIM_TIMEOUT) < 0 || wanted.compareTo(max) > 0) {
      throw new IllegalArgumentException(
          "troupe.mrc.eviction-timeout must be %d ms to %d ms"
                  .formatted(MIN_CLAIM_TIMEOUT.toMillis(), max.toMillis())
              + " (3/4 of troupe.gateway.metadata-timeout), not %d ms"
                  .formatted(wanted.toMillis()));
    }
    return wanted;
  }
}
