package io.troupe.gateway.relay;

import io.troupe.actors.schema.KryoSerializable;
import io.troupe.actors.session.SessionEvent;

/** An event that a node sends to the named session of a remote client. */
public record SessionEventEnvelope(String session, SessionEvent event)
    implements KryoSerializable {}
