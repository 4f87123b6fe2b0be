package io.troupe.actors.directory;

import io.troupe.actors.schema.AddedInLaterRelease;
import io.troupe.actors.schema.KryoSerializable;
import java.util.Optional;

/**
 * The DIR's reply to a node's heartbeat. Both parts are in one message, so that no node sees a
 * volume or a set without its policies.
 *
 * @param policies those of the resulting view; empty if they have not changed since the node's view
 * @param distances empty before {@link ProtocolVersions#SITES}
 * @param hasOlderClients whether a client before release 0.4 is connected
 */
public record ClusterUpdate(
    ClusterViewDelta news,
    Optional<ClusterPolicies> policies,
    @AddedInLaterRelease Optional<SiteDistances> distances,
    @AddedInLaterRelease boolean hasOlderClients)
    implements KryoSerializable {}
