/**
 * TCP connections beside Artery. Start with {@link io.troupe.sharding.link.DirectPeerLinkPool} for
 * those between nodes, and with {@link io.troupe.sharding.link.NodePortServer} for those of
 * clients.
 */
@NullMarked
package io.troupe.sharding.link;

import org.jspecify.annotations.NullMarked;
