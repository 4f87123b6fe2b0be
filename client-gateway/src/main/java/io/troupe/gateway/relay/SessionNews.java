package io.troupe.gateway.relay;

import io.troupe.actors.serialization.KryoSerializable;
import io.troupe.actors.session.SessionEvent;

/** What a node tells a guest's session, by its name. */
public record SessionNews(String session, SessionEvent event) implements KryoSerializable {}
