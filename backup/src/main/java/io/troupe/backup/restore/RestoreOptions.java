package io.troupe.backup.restore;

import java.time.Duration;
import java.time.InstantSource;

/**
 * The limits of a restore.
 *
 * @param checkpointInterval about how much work an interruption costs
 * @param maxLinkedFiles the hard-linked files that are kept in memory until their last name
 */
public record RestoreOptions(InstantSource clock, Duration checkpointInterval, int maxLinkedFiles) {
  /** The linked files take about 40 MB. */
  public static final RestoreOptions DEFAULT =
      new RestoreOptions(InstantSource.system(), Duration.ofSeconds(30), 250_000);
}
