package io.troupe.actors.access;

import io.troupe.actors.errors.Result;
import io.troupe.actors.serialization.KryoSerializable;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * From an OSD to the node that has signed a capability. ENOENT where it has no key of that number,
 * or no more.
 */
public record SecretWanted(long keyNumber, ActorRef<Result<byte[]>> replyTo)
    implements KryoSerializable {}
