package io.troupe.actors.access;

import io.troupe.actors.errors.Result;
import io.troupe.actors.schema.KryoSerializable;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * An OSD's request for the secret with which a node signed a capability. Fails with ENOENT if the
 * node has no secret of that number, or has discarded it.
 */
public record CapabilitySigningKeyRequest(long keyNumber, ActorRef<Result<byte[]>> replyTo)
    implements KryoSerializable {}
