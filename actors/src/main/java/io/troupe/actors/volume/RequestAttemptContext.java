package io.troupe.actors.volume;

import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.session.PartitionServerIncarnation;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/**
 * The context of one attempt of a client's change request.
 *
 * @param again whether this is a retry. An earlier attempt may still be in flight, and must have no
 *     effect once this one is answered
 * @param incarnation the number of the addressed {@link PartitionServerIncarnation}; no other one
 *     counts an open for this attempt. 0 if not given
 * @param untilMicros the deadline after which the change must not be applied, in microseconds since
 *     1970 by the MRC's clock; 0 if not given
 * @param durability the volume's setting as the client knows it. Only with {@link
 *     MetadataDurability#INTERVAL} may the reply precede the sync
 * @param holder the delegation holder that makes the change. Its delegations are not recalled, and
 *     it gets delegations for the changed items; 0 for none
 * @param alone whether the holder wants an exclusive delegation for the created or reported file,
 *     to write without reporting each write
 */
public record RequestAttemptContext(
    OperationId operation,
    boolean again,
    @AddedInLaterRelease long incarnation,
    @AddedInLaterRelease long untilMicros,
    @AddedInLaterRelease Optional<MetadataDurability> durability,
    @AddedInLaterRelease long holder,
    @AddedInLaterRelease boolean alone,
    @AddedInLaterRelease Optional<Requester> requester,
    @AddedInLaterRelease List<DentryPrecondition> sightings) {
  public RequestAttemptContext {
    sightings = List.copyOf(sightings);
  }

  /**
   * Returns a copy for the given requester that is valid only while the given entries are
   * unchanged.
   */
  public RequestAttemptContext by(Requester who, List<DentryPrecondition> seen) {
    return new RequestAttemptContext(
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

  /** Returns a copy for a delegation holder. */
  public RequestAttemptContext heldBy(long by, boolean wantsExclusive) {
    return new RequestAttemptContext(
        operation,
        again,
        incarnation,
        untilMicros,
        durability,
        by,
        wantsExclusive,
        requester,
        sightings);
  }

  /** Whether the deadline has passed. */
  public boolean isOver(Instant now) {
    return untilMicros != 0 && ChronoUnit.MICROS.between(Instant.EPOCH, now) > untilMicros;
  }

  /** Whether the attempt addresses another incarnation of the Volume. */
  public boolean isForOther(PartitionServerIncarnation than) {
    return incarnation != 0 && incarnation != than.number();
  }

  /** Merges a further attempt of the same operation. The result counts as a retry. */
  public RequestAttemptContext joinedBy(RequestAttemptContext other) {
    return new RequestAttemptContext(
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
