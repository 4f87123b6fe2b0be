package io.troupe.sharding.joining;

import io.troupe.actors.id.NodeId;

/**
 * Published on the event stream when a node on another host contacts this one, which proves that
 * this host is not isolated.
 */
public record InboundPeerContactEvent(NodeId from) {}
