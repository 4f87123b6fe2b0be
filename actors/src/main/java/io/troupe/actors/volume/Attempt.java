package io.troupe.actors.volume;

import io.troupe.actors.serialization.Added;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/**
 * One time that a client asks for a change.
 *
 * @param again whether it has asked before: that earlier attempt may still be on its way, and must
 *     do nothing any more once this one is answered
 * @param incarnation number of the {@link Incarnation} that it asks: no other one counts an open
 *     for it; 0 where it does not say
 * @param untilMicros after which nobody waits for it, so that it must not be carried out any more:
 *     microseconds since 1970, by the clock of the MRC; 0 where it does not say
 * @param durability of the volume, as far as the client has heard: only with {@link
 *     MetadataDurability#INTERVAL} may the answer come before the disk has the change
 * @param holder whose delegations are not recalled for it, and who holds what it changes from then
 *     on; 0 for nobody
 * @param alone the holder wants to write to the file that it makes or reports of, without telling
 *     of each write
 */
public record Attempt(
    OperationId operation,
    boolean again,
    @Added long incarnation,
    @Added long untilMicros,
    @Added Optional<MetadataDurability> durability,
    @Added long holder,
    @Added boolean alone,
    @Added Optional<Requester> requester,
    @Added List<Sighting> sightings) {
  public Attempt {
    sightings = List.copyOf(sightings);
  }

  /** Of a client that does not say who it is. */
  public Attempt(
      OperationId operation,
      boolean again,
      long incarnation,
      long untilMicros,
      Optional<MetadataDurability> durability,
      long holder,
      boolean alone) {
    this(
        operation,
        again,
        incarnation,
        untilMicros,
        durability,
        holder,
        alone,
        Optional.empty(),
        List.of());
  }

  /** The same for that one, as long as these names stay as they are. */
  public Attempt by(Requester who, List<Sighting> seen) {
    return new Attempt(
        operation,
        again,
        incarnation,
        untilMicros,
        durability,
        holder,
        alone,
        Optional.of(who),
        seen);
  }

  /** Of a client without delegations. */
  public Attempt(
      OperationId operation,
      boolean again,
      long incarnation,
      long untilMicros,
      Optional<MetadataDurability> durability) {
    this(operation, again, incarnation, untilMicros, durability, 0, false);
  }

  /** The same, of a holder. */
  public Attempt heldBy(long by, boolean wantsAlone) {
    return new Attempt(
        operation,
        again,
        incarnation,
        untilMicros,
        durability,
        by,
        wantsAlone,
        requester,
        sightings);
  }

  /** Of a client that does not say by which durability it goes. */
  public Attempt(OperationId operation, boolean again, long incarnation, long untilMicros) {
    this(operation, again, incarnation, untilMicros, Optional.empty());
  }

  /** Of a client that says no more. */
  public Attempt(OperationId operation, boolean again) {
    this(operation, again, 0, 0);
  }

  /** Whether it comes too late. */
  public boolean isOver(Instant now) {
    return untilMicros != 0 && ChronoUnit.MICROS.between(Instant.EPOCH, now) > untilMicros;
  }

  /** Whether another begin of the Volume is meant than that one. */
  public boolean isForOther(Incarnation than) {
    return incarnation != 0 && incarnation != than.number();
  }

  /** What there is to know when both have come: the client has asked more than once. */
  public Attempt joinedBy(Attempt other) {
    return new Attempt(
        operation,
        true,
        other.incarnation,
        other.untilMicros,
        other.durability,
        holder,
        alone,
        requester,
        sightings);
  }
}
