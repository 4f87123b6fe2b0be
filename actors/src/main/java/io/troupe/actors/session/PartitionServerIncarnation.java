package io.troupe.actors.session;

import io.troupe.actors.id.MasterEpoch;
import io.troupe.actors.schema.AddedInLaterRelease;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * One period of service of a Volume entity, during which it tracks open files in memory. Equality
 * ignores the timestamp.
 *
 * @param number random for each incarnation, since the epoch may stay the same; not 0
 * @param toldMicros the MRC's clock when it sent this value, in microseconds since 1970; 0 if not
 *     given
 */
public record PartitionServerIncarnation(
    MasterEpoch epoch, long number, @AddedInLaterRelease long toldMicros) {

  public PartitionServerIncarnation toldAt(Instant now) {
    return new PartitionServerIncarnation(
        epoch, number, ChronoUnit.MICROS.between(Instant.EPOCH, now));
  }

  /** Returns the timestamp, by the MRC's clock. */
  public Instant toldAt() {
    return Instant.EPOCH.plus(toldMicros, ChronoUnit.MICROS);
  }

  @Override
  public boolean equals(Object o) {
    return o instanceof PartitionServerIncarnation i && number == i.number && epoch.equals(i.epoch);
  }

  @Override
  public int hashCode() {
    return Long.hashCode(number);
  }
}
