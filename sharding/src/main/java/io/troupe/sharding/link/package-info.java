/**
 * TCP connections beside Artery. Start with {@link io.troupe.sharding.link.DirectPeerLinkPool} for
 * those between nodes, and with {@link io.troupe.sharding.link.NodeConnectionListener} for those of
 * clients. Both kinds are a {@code FramedConnection}, accepted by a {@code TcpAcceptor} and limited
 * by an {@code AcceptedConnectionSet}. See docs/internals/connections.md for the wire format.
 */
@NullMarked
package io.troupe.sharding.link;

import org.jspecify.annotations.NullMarked;
