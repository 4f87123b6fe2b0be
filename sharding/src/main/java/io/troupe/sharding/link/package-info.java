/**
 * TCP connections beside Artery. Start with {@link io.troupe.sharding.link.Links} for those between
 * nodes, and with {@link io.troupe.sharding.link.NodePort} for those of clients.
 */
@NullMarked
package io.troupe.sharding.link;

import org.jspecify.annotations.NullMarked;
