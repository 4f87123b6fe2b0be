package io.troupe.sharding.link;

import io.troupe.actors.schema.KryoSerializable;

/**
 * The information needed to open a direct link to a node.
 *
 * @param port the node's link port
 * @param secret the link's required first message, known only to invited nodes
 */
public record PeerLinkCredentials(int port, long secret) implements KryoSerializable {}
