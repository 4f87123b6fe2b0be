package io.troupe.gateway.relay;

import io.troupe.actors.id.NodeId;
import io.troupe.actors.schema.KryoSerializable;
import io.troupe.actors.serialization.ReplyEnvelope;
import java.util.Optional;

/**
 * The reply to a request that arrived over a client link.
 *
 * @param servedBy a routing hint for the next request: the node that serves the target, if known
 */
public record ClientReplyEnvelope(Object reply, Optional<NodeId> servedBy)
    implements KryoSerializable, ReplyEnvelope {}
