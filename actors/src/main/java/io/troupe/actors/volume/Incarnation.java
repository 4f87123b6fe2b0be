package io.troupe.actors.volume;

import io.troupe.actors.id.Epoch;
import io.troupe.actors.serialization.Added;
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
public record Incarnation(Epoch epoch, long number, @Added long toldMicros) {
  public Incarnation(Epoch epoch, long number) {
    this(epoch, number, 0);
  }

  public Incarnation toldAt(Instant now) {
    return new Incarnation(epoch, number, ChronoUnit.MICROS.between(Instant.EPOCH, now));
  }

  /** Returns the timestamp, by the MRC's clock. */
  public Instant toldAt() {
    return Instant.EPOCH.plus(toldMicros, ChronoUnit.MICROS);
  }

  @Override
  public boolean equals(Object o) {
    return o instanceof Incarnation i && number == i.number && epoch.equals(i.epoch);
  }

  @Override
  public int hashCode() {
    return Long.hashCode(number);
  }
}
